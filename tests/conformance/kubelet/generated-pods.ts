// A seeded generator of scenarios: one pod that combines roles, failures, hooks, probes, mounts and users, and one change.

import type { Container, PodSpec, Volume, VolumeMount } from 'kubernetes-types/core/v1.d.ts';
import { createSeededRandom } from '../../../runtime/index.ts';
import { createChance, type Chance } from '../kubernetes/chance.ts';
import {
  configMap,
  container,
  exec,
  gate,
  HOLD,
  holdThen,
  IGNORE_TERM,
  image,
  once,
  podOf,
  probe,
  secret,
  sees,
  type ContainerFields,
} from './manifests.ts';
import { observe, open, patch, remove, scenariosOf, type Scenario, type Step } from './scenario.ts';
import { CGROUP, PRIVILEGES } from './view-scenarios.ts';
import { tree } from './volume-scenarios.ts';

type Role = 'init' | 'sidecar' | 'main';

const VOLUMES: readonly Volume[] = [
  { name: 'config', configMap: { name: 'config' } },
  { name: 'keys', secret: { secretName: 'secret', defaultMode: 0o440 } },
  { name: 'scratch', emptyDir: {} },
  { name: 'memory', emptyDir: { medium: 'Memory' } },
  {
    name: 'projected',
    projected: {
      sources: [{ configMap: { name: 'config', items: [{ key: 'a', path: 'sub/a' }] } }],
    },
  },
];

const CANNOT_START: readonly ContainerFields[] = [
  { command: ['/absent'] },
  { image: image('missing:1') },
  { image: 'Not//valid' },
  { envFrom: [{ secretRef: { name: 'absent' } }] },
  { workingDir: '/etc/passwd' },
];

const SETTINGS: readonly ContainerFields[] = [
  { securityContext: { runAsUser: 4321, runAsGroup: 99 } },
  { securityContext: { readOnlyRootFilesystem: true, allowPrivilegeEscalation: false } },
  { securityContext: { capabilities: { drop: ['ALL'], add: ['DAC_OVERRIDE'] } } },
  { securityContext: { runAsNonRoot: true } },
  { image: image('user:1') },
  { resources: { limits: { cpu: '300m', memory: '64Mi' }, requests: { cpu: '10m' } } },
  { resources: { requests: { memory: '8Mi' } } },
  { terminationMessagePolicy: 'FallbackToLogsOnError' },
  { tty: true, stdin: true },
];

/** Hooks and probes begin late enough for the container to have set its traps. */
const CHECKS: readonly ContainerFields[] = [
  { lifecycle: { postStart: exec('sleep 1') } },
  { lifecycle: { postStart: exec('sleep 2; exit 1') } },
  { lifecycle: { preStop: exec('exit 1') } },
  { lifecycle: { preStop: exec('sleep 600') } },
  { readinessProbe: probe('false') },
  { readinessProbe: probe('true') },
  { startupProbe: probe('[ -e /j/gate-go ]', { failureThreshold: 600 }) },
  { livenessProbe: probe('true') },
];

/** The kubelet fails to nest mounts in a volume with generated files if one of them has a `subPath`. */
const onlySkeinMounts = (outer: VolumeMount, inner: VolumeMount): boolean =>
  inner.mountPath.startsWith(`${outer.mountPath}/`) &&
  VOLUMES.some(({ name, emptyDir }) => name === outer.name && emptyDir === undefined) &&
  (outer.subPath ?? inner.subPath) !== undefined;

/** Only one container has mounts, because what it sees would otherwise depend on which one starts first. */
function mountsOf({ pick, happens, below }: Chance): VolumeMount[] {
  const paths = new Set(
    Array.from({ length: below(4) }, () => pick(['/v', '/v/a', '/v/sub', '/v/x/y'])),
  );
  const mounts = [...paths].map((mountPath) => ({
    name: pick(VOLUMES).name,
    mountPath,
    ...(happens(0.25) && { subPath: pick(['a', 'sub', 'new/dir']) }),
    ...(happens(0.2) && { readOnly: true }),
  }));
  return mounts.filter((inner) => !mounts.some((outer) => onlySkeinMounts(outer, inner)));
}

function containerOf(chance: Chance, name: string, role: Role): Container {
  const { pick, happens } = chance;
  const ends = [
    'true',
    'true',
    gate('go'),
    'exit 3',
    `${gate('go')}; exit 4`,
    once('exit 5', name),
  ];
  const stays = [HOLD, HOLD, IGNORE_TERM, holdThen('exit 6')];
  const isLasting = role === 'sidecar' || (role === 'main' && happens(0.6));
  const report = sees(`${PRIVILEGES}; ${tree('/v')}; ${CGROUP}`, name);
  return container(name, `${report}; ${pick(isLasting ? stays : ends)}`, {
    ...(role === 'sidecar' && { restartPolicy: 'Always' }),
    ...(name === 'app' && { volumeMounts: mountsOf(chance) }),
    ...(happens(0.5) && pick(SETTINGS)),
    ...(isLasting && happens(0.5) && pick(CHECKS)),
    ...(happens(0.12) && pick(CANNOT_START)),
  });
}

export function generatedScenario(seed: number): Scenario {
  const chance = createChance(createSeededRandom(seed));
  const { pick, happens, below } = chance;
  const spec: PodSpec = {
    restartPolicy: pick(['Always', 'OnFailure', 'Never']),
    initContainers: Array.from({ length: below(3) }, (_, i) =>
      containerOf(chance, `init${i}`, pick(['init', 'sidecar'])),
    ),
    containers: ['app', 'other']
      .slice(0, 1 + below(2))
      .map((name) => containerOf(chance, name, 'main')),
    volumes: [...VOLUMES],
    ...(happens(0.4) && {
      securityContext: pick([
        { fsGroup: 2000 },
        { runAsUser: 1234, fsGroup: 2000 },
        { supplementalGroups: [7] },
      ]),
    }),
    ...(happens(0.1) && { hostNetwork: true }),
  };
  const change: Step = pick([
    open('go'),
    open('go'),
    remove(),
    remove(),
    patch('pods/p', { spec: { activeDeadlineSeconds: 1 } }),
    patch('pods/p', { spec: { containers: [{ name: 'app', image: image('web:1') }] } }),
  ]);
  const data = [configMap({ a: 'one', b: 'two' }), secret({ key: 'hidden' })];
  return scenariosOf({ [`seed-${seed}`]: [...data, podOf(spec), observe, change] })[0]!;
}
