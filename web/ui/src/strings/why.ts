/** The phrases in which a node says who was notified, the more specific ones first. See `translatedWhy`. */
export const whyPhrases = {
  why_nobody: 'nobody was notified',
  why_silenced: 'silenced by {1}',
  why_muted: 'muted by {1}',
  why_intervals: 'the time intervals of its route mute {1}',
  why_noReceivers: 'nobody: no receivers are configured',
  why_noChannels: 'nobody: the receiver {1} has no channels',
  why_disabled: '{1} is disabled until the configuration is applied again: {2}',
  why_sendingAgain: 'being sent to {1} for {2}, after a failed attempt: {3}',
  why_sending: 'being sent to {1} for {2}',
  why_failed: 'not delivered to {1} {2} ago: {3}',
  why_next: 'next attempt in {1}',
  why_sentAgo: 'sent to {1} {2} ago',
  why_sent: 'sent to {1}',
  why_notYet: 'not sent to {1} yet',
  why_due: 'its group is due in {1}',
};
