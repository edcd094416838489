export const en = {
  rowCount: '{n|row|rows}',
  rowsMatching: '{m} of {n|row|rows}',
  working: 'Working …',
  tokenTitle: 'Changes need the token',
  tokenLabel: 'Token',
  tokenHint: 'The value of weir.http.token. It is kept until you reload the page.',
  tokenWrong: 'The node has refused that token.',
  tokenMissing: 'Nothing was changed: this needs the token.',
  proceed: 'Continue',
};
