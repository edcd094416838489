// All that shows a log, which is loaded on demand.
export { markerOf } from '../log';
export { Hits } from './loghits';
export { LogTable } from './logtable';
