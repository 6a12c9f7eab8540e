// The skips that CI accepts. Any other skipped test is a failure there (unexpected-skips.ts).

export interface AllowedSkip {
  /** Matches the line that `skipBecause` prints: `no MISSING here: WHY`. */
  readonly message: RegExp;
  readonly reason: string;
}

export const ALLOWED_SKIPS: readonly AllowedSkip[] = [
  {
    message: /: user-mode-linux crashes on this processor/,
    reason: "Debian 12's user-mode-linux does not run on Intel processors with AMX.",
  },
  {
    message: /^no cases here: /,
    reason: 'Test data of other projects is kept outside the repository (SKEIN_CASES).',
  },
  {
    message: /^no Docker Compose here: spawn micromamba ENOENT$/,
    reason: 'Docker Compose comes from conda-forge, and Debian 12 has no package of micromamba.',
  },
  {
    message: /^no user without rights here: this is root$/,
    reason: 'File permissions do not stop root. `npm test` by an ordinary user runs these tests.',
  },
  {
    message: /^no machine without systemd here: /,
    reason: 'Where systemd runs, the test would install Skein on the machine itself.',
  },
  {
    message: /^no machine for a service here: /,
    reason: 'e2e/service.test.ts runs these tests inside a disposable machine.',
  },
  {
    message: /^no kubectl here: it is not installed$/,
    reason: "The test uses the machine's own kubectl, if any. clients/ tests pinned releases.",
  },
];
