// Finds machines whose container engine has a version that is known to be broken there.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';
import type { MachineSurvey } from '../machine-survey.ts';

interface BrokenVersion {
  readonly engine: string;
  /** For each affected release line, the first patch release with the fix. */
  readonly fixedIn: Readonly<Record<string, number>>;
  readonly affects: (machine: MachineSurvey) => boolean;
  readonly consequence: string;
}

const BROKEN_VERSIONS: readonly BrokenVersion[] = [
  {
    // containerd pull request 10123, runc issue 4281. Ubuntu 24.04 was released with containerd 1.7.12 and runc 1.1.12.
    engine: 'containerd',
    fixedIn: { '1.6': 32, '1.7': 16 },
    affects: ({ confinesRunc }) => confinesRunc === true,
    consequence: 'cannot stop containers while AppArmor confines runc, so pods stay Terminating',
  },
];

/** Only a note, because a distribution may have backported the fix without changing the version. */
export const brokenVersionCheck: Check = ({ peers, engineVersions }) =>
  peers.flatMap(({ name, machine }): readonly CheckResult[] => {
    const [, engine, line = '', patch] =
      /^(.+):\/\/v?(\d+\.\d+)\.(\d+)/.exec(engineVersions?.get(name) ?? '') ?? [];
    return BROKEN_VERSIONS.filter(
      (one) => one.engine === engine && Number(patch) < (one.fixedIn[line] ?? 0),
    )
      .filter(({ affects }) => machine !== undefined && affects(machine))
      .map(({ fixedIn, consequence }) => ({
        check: 'engine',
        severity: 'note',
        peers: [name],
        sentence: `${name} has ${engine} ${line}.${patch}, which ${consequence}`,
        remedy: `upgrade to ${engine} ${line}.${fixedIn[line]} or later, unless your distribution has backported the fix`,
      }));
  });

/**
 * containerd issue 12886, and pull request 13905. No release is known to have the fix, so the note names no version,
 * and says how to test the machine.
 */
export const execSignalCheck: Check = ({ peers }) => {
  const names = peers.flatMap(({ name, machine }) =>
    machine?.stacksExecLabels === true ? name : [],
  );
  if (names.length === 0) return [];
  return [
    {
      check: 'engine',
      severity: 'note',
      peers: names,
      about: 'exec signals',
      sentence: `on ${names.join(', ')}, containerd's AppArmor profile may deny signals among the processes of exec and of health checks, which breaks programs such as timeout and nslookup`,
      remedy:
        "if skein exec POD -- sh -c 'sleep 9 & kill $!' is denied, see docs/guides/providers.md",
    },
  ];
};
