// The rules of the Pod Security Standards, by the version of Kubernetes that first had them.

import * as baseline from './baseline-rules.ts';
import type { CheckedPod, Rule, Violation } from './checked-pod.ts';
import * as restricted from './restricted-rules.ts';
import type { Standard } from './security-levels.ts';

const { unlessOwnUsers, unlessWindows } = baseline;

interface StandardRule {
  /** Each rule applies from its version onwards. */
  readonly versions: readonly (readonly [since: number, rule: Rule])[];
  /** For a `restricted` rule: the name of the `baseline` rule that it supersedes. */
  readonly replaces?: string;
}

/** The `baseline` rules, in the order in which violations are reported. */
const BASELINE: Readonly<Record<string, StandardRule>> = {
  appArmorProfile: { versions: [[0, baseline.appArmorProfile]] },
  capabilities: { versions: [[0, baseline.capabilities]] },
  hostNamespaces: { versions: [[0, baseline.hostNamespaces]] },
  hostPathVolumes: { versions: [[0, baseline.hostPathVolumes]] },
  hostPorts: { versions: [[0, baseline.hostPorts]] },
  probeHosts: { versions: [[34, baseline.probeHosts]] },
  privileged: { versions: [[0, baseline.privileged]] },
  procMount: {
    versions: [
      [0, baseline.procMount],
      [35, unlessOwnUsers(baseline.procMount)],
    ],
  },
  seLinuxOptions: {
    versions: [
      [0, baseline.seLinuxOptions()],
      [31, baseline.seLinuxOptions('container_engine_t')],
    ],
  },
  seccompProfile: {
    versions: [
      [0, baseline.seccompAnnotations],
      [19, baseline.seccompProfile],
    ],
  },
  sysctls: { versions: [0, 27, 29, 32, 37].map((since) => [since, baseline.sysctls(since)]) },
  windowsHostProcess: { versions: [[0, baseline.windowsHostProcess]] },
};

const RESTRICTED: readonly StandardRule[] = [
  {
    versions: [
      [8, restricted.allowPrivilegeEscalation],
      [25, unlessWindows(restricted.allowPrivilegeEscalation)],
    ],
  },
  {
    versions: [
      [22, restricted.fewCapabilities],
      [25, unlessWindows(restricted.fewCapabilities)],
    ],
    replaces: 'capabilities',
  },
  { versions: [[35, baseline.procMount]], replaces: 'procMount' },
  { versions: [[0, restricted.volumes]], replaces: 'hostPathVolumes' },
  {
    versions: [
      [0, restricted.runAsNonRoot],
      [35, unlessOwnUsers(restricted.runAsNonRoot)],
    ],
  },
  {
    versions: [
      [23, restricted.runAsUser],
      [35, unlessOwnUsers(restricted.runAsUser)],
    ],
  },
  {
    versions: [
      [19, restricted.someSeccompProfile],
      [25, unlessWindows(restricted.someSeccompProfile)],
    ],
    replaces: 'seccompProfile',
  },
];

const ruleAt = ({ versions }: StandardRule, version: number): Rule | undefined =>
  versions.findLast(([since]) => since <= version)?.[1];

function rulesOf({ level, version }: Standard): readonly Rule[] {
  if (level === 'privileged') return [];
  const stricter = level === 'baseline' ? [] : RESTRICTED;
  const held = stricter.filter((rule) => ruleAt(rule, version) !== undefined);
  const retained = Object.entries(BASELINE).filter(([name]) =>
    held.every(({ replaces }) => replaces !== name),
  );
  return [...retained.map(([, rule]) => rule), ...held].flatMap(
    (rule) => ruleAt(rule, version) ?? [],
  );
}

export const violationsOf = (standard: Standard, pod: CheckedPod): readonly Violation[] =>
  rulesOf(standard).flatMap((rule) => rule(pod) ?? []);
