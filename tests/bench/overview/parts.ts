// The benchmarks of the overview, how long each may take, and which of their figures it shows.

import type { Row } from './row.ts';

export interface Part {
  readonly name: string;
  /** The benchmark's own options. */
  readonly words: readonly string[];
  readonly rows: (told: Told) => readonly Row[];
}

/** The last line that a benchmark prints. */
export type Told = Readonly<Record<string, unknown>>;

/** The number there; undefined where the rival was not measured. */
function figure(told: unknown, ...path: readonly string[]): number | undefined {
  let at = told;
  for (const name of path) at = (at as Told | undefined)?.[name];
  return typeof at === 'number' ? at : undefined;
}

function own(told: Told, ...path: readonly string[]): number {
  const found = figure(told, ...path);
  if (found === undefined) throw new Error(`the benchmark does not say ${path.join(' ')}`);
  return found;
}

const CLIENTS = ['1', '64', '256'];

const logRows = (told: Told): readonly Row[] =>
  ['put', 'get'].flatMap((kind) =>
    CLIENTS.flatMap((clients) =>
      ['Skein', 'Skein by request'].map((name): Row => {
        const way = name === 'Skein' ? '' : ', by request';
        return {
          what: `${kind}, ${clients} ${clients === '1' ? 'client' : 'clients'}${way}`,
          unit: 'a second',
          skein: own(told, `${name} ${kind} ${clients}`, 'perSecond'),
          rival: figure(told, `etcd ${kind} ${clients}`, 'perSecond'),
          against: 'etcd',
        };
      }),
    ),
  );

const against = 'kube-apiserver';

const apiRows = (told: Told): readonly Row[] => [
  ...['create', 'get', 'patch'].map((what): Row => {
    const skein = own(told, what, 'skeinPerSecond');
    const rival = figure(told, what, 'kubernetesPerSecond');
    return { what: `API: ${what}`, unit: 'a second', skein, rival, against };
  }),
  ...[
    ['list', 'API: list of 10,000 pods'],
    ['watch', 'API: an event to 1,000 watches'],
  ].map(([name = '', what = '']): Row => {
    const skein = own(told, name, 'skeinMs');
    return { what, unit: 'ms', skein, rival: figure(told, name, 'kubernetesMs'), against };
  }),
];

const placementRows = (told: Told): readonly Row[] =>
  (
    [
      ['perSecond', 'waiting pods are placed', 'a second'],
      ['p50Ms', 'a single pod is placed', 'ms'],
    ] as const
  ).map(([name, what, unit]) => ({
    what,
    unit,
    skein: own(told, 'plain', name),
    rival: figure(told, 'plain-kubernetes', name),
    against: 'kube-scheduler',
  }));

const serviceRows = (told: Told): readonly Row[] => [
  ...(
    [
      ['kept', 'Service: requests, connections kept'],
      ['new', 'Service: requests, new connections'],
    ] as const
  ).map(([kind, what]): Row => {
    const skein = own(told, 'traffic', 'skein', kind, 'perSecond');
    const rival = figure(told, 'traffic', 'kube', kind, 'perSecond');
    return { what, unit: 'a second', skein, rival, against: 'kube-proxy' };
  }),
  {
    what: 'one of 1,000 Services changes, until it works',
    unit: 'ms',
    skein: own(told, 'upkeep', '1000', 'skein', 'changeMs'),
    rival: figure(told, 'upkeep', '1000', 'kube', 'changeMs'),
    against: 'kube-proxy',
  },
];

const startRows = (told: Told): readonly Row[] =>
  (
    [
      ['upMs', 'skein up, until ready'],
      ['joinMs', 'skein join, until ready'],
      ['crowdMs', '10 peers join at once, until all are ready'],
    ] as const
  ).map(([name, what]) => ({
    what,
    unit: 'ms',
    skein: own(told, 'skein', name),
    rival: undefined,
    against: '',
  }));

/** All together take a quarter of an hour on two cores, once the rivals are built. */
export const PARTS: readonly Part[] = [
  { name: 'consensus', words: [], rows: logRows },
  {
    name: 'failover',
    words: ['--quick', '--kills', '8'],
    rows: (told) => [
      {
        what: 'leader killed, until a write is accepted',
        unit: 'ms',
        skein: own(told, 'Skein', 'medianMs'),
        rival: figure(told, 'etcd', 'medianMs'),
        against: 'etcd',
      },
    ],
  },
  {
    name: 'power-loss',
    words: [],
    rows: (told) =>
      Object.entries({ stateless: 'a stateless pod', writer: 'a single writer' }).map(
        ([key, pod]) => ({
          what: `power lost, until ${pod} is ready elsewhere`,
          unit: 'ms',
          skein: own(told, key, 'medianMs'),
          rival: undefined,
          against: '',
        }),
      ),
  },
  { name: 'api', words: ['--rounds', '3'], rows: apiRows },
  {
    name: 'scheduling',
    words: ['--nodes', '1000', '--running', '5000', '--waiting', '4000'],
    rows: placementRows,
  },
  { name: 'service', words: ['--rounds', '3', '--sizes', '1000'], rows: serviceRows },
  {
    name: 'pods',
    words: ['--only', 'start', '--rounds', '3'],
    rows: (told) => {
      const skein = own(told, 'start', 'medianMs');
      const rival = figure(told, 'start', 'bareMedianMs');
      return [
        {
          what: '30 pods from apply to Running',
          unit: 'ms',
          skein,
          rival,
          against: 'a bare client',
        },
      ];
    },
  },
  { name: 'start', words: ['--rounds', '3', '--crowd', '10'], rows: startRows },
  {
    name: 'idle',
    words: ['--peers', '3', '--settle-seconds', '60', '--seconds', '30'],
    rows: (told) => [
      {
        what: 'an idle peer: processor',
        unit: '%',
        skein: own(told, 'cpuPercent', 'median'),
        rival: undefined,
        against: '',
      },
      {
        what: 'an idle peer: memory',
        unit: 'MB',
        skein: own(told, 'residentMb', 'median'),
        rival: undefined,
        against: '',
      },
    ],
  },
];
