// Warnings: what a command prints although it exits with 0. Each has a code.
//
// A warning must not mean lost data, a leak or a wrong result: those are errors. `tests/cli/warnings.test.ts` has the
// reason for each code.

export type WarningCode =
  | 'address-hidden'
  | 'command-cut'
  | 'data-stays'
  | 'docker-socket'
  | 'doubtful-copy'
  | 'dry-run'
  | 'empty-mount'
  | 'few-requests'
  | 'file-encoding'
  | 'file-ignored'
  | 'files-in-container'
  | 'folder-becomes-volume'
  | 'forced-logout'
  | 'guessed-role'
  | 'image-kept'
  | 'image-reach'
  | 'image-unexamined'
  | 'images-left'
  | 'interruption'
  | 'job-order'
  | 'label-left-out'
  | 'leftover-pod'
  | 'login-expires'
  | 'logins-end'
  | 'monitor-limit'
  | 'name-changed'
  | 'name-service'
  | 'no-certificate'
  | 'no-effect'
  | 'no-health-check'
  | 'no-time-zone'
  | 'no-trash'
  | 'not-published'
  | 'not-recorded'
  | 'not-served'
  | 'obsolete-key'
  | 'one-gpu'
  | 'one-way-isolation'
  | 'open-as-before'
  | 'optional-service'
  | 'port-guessed'
  | 'protection-gap'
  | 'proxy-setting'
  | 'proxy-unseen'
  | 'read-only-copy'
  | 'service-state'
  | 'source-mount'
  | 'spread-condition'
  | 'stale-addresses'
  | 'terminal-output'
  | 'unknown-state'
  | 'url-opened'
  | 'variable-unset'
  | 'volume-content'
  | 'zone-unreachable'
  | 'zone-without-schedule';

/** The code comes first, because a text may end with a command to copy. */
export const withCode = (code: WarningCode, text: string): string => `[${code}] ${text}`;

/** For a text that has its code already, such as the API server's. */
export const codedWarningLine = (text: string): string => `Warning: ${text}\n`;

export const warningLine = (code: WarningCode, text: string): string =>
  codedWarningLine(withCode(code, text));
