// Generates the sequence of a project's owner for a seed: growth, and then operations and faults in random order.

import { createSeededRandom, type Random } from '../../../../runtime/index.ts';
import { parseStep, SINGLE_MACHINES, ZONES, type Sequence } from '../sequence.ts';
import { pickWeighted, someKinds } from '../weighted-choice.ts';

type Among = <T>(...items: readonly T[]) => T;

interface StepKind {
  readonly weight: number;
  /** Steps that follow each other. A choice by `variant` changes no other step of a seed. */
  readonly make: (among: Among, variant: Among) => readonly string[];
}

const LENGTH = 5;
const MACHINES = ['db', 'db', 'web', 'first', 'second', 'last'];

const OPERATIONS: readonly StepKind[] = [
  { weight: 2, make: (among) => [`add aws ${among(1, 1, 2)}`] },
  { weight: 3, make: (among) => [`remove ${among(...MACHINES)}`] },
  {
    weight: 2,
    make: (among) => [
      `drain ${among(...MACHINES)}`,
      ...among(['uncordon'], ['doctor', 'uncordon'], []),
    ],
  },
  { weight: 2, make: (among) => [`reboot ${among('all', 'all', ...MACHINES)}`] },
  { weight: 2, make: (among) => [`reboot ${among('all', 'all', ...MACHINES)} moving`] },
  { weight: 2, make: () => ['deploy'] },
  { weight: 2, make: (among) => [`deploy ${among('db', 'web')}`] },
  { weight: 1, make: () => ['deploy', 'rollback'] },
  { weight: 1, make: (among) => [among('rename-volume', 'scale-db')] },
  { weight: 1, make: () => ['protect machine'] },
  { weight: 2, make: (among) => [`move-volume ${among('first', 'second', 'last')}`] },
  { weight: 1, make: () => ['backup'] },
  { weight: 2, make: (_among, variant) => ['backup', variant('restore', 'replace')] },
  { weight: 1, make: (among) => [`restart ${among('db', 'web')}`] },
  { weight: 1, make: (among) => [among('down', 'down undeploy')] },
  { weight: 1, make: () => ['erase'] },
  { weight: 1, make: (among) => [`lose ${among(...MACHINES)}`] },
  { weight: 3, make: (among) => [among('upgrade', 'upgrade', 'upgrade crashing')] },
  { weight: 1, make: (among) => ['upgrade &', `wait ${among(3, 15)}`, 'cancel-upgrade'] },
];

const ZONE_OPERATIONS: readonly StepKind[] = [
  { weight: 2, make: (among) => [`move ${among(...ZONES)}`] },
  { weight: 1, make: (among) => [`retire ${among(...ZONES)}`, 'look'] },
];

const FAULTS: readonly StepKind[] = [
  { weight: 3, make: (among) => [`off ${among(...MACHINES)} ${among(5, 30, 120)}`] },
  {
    weight: 2,
    make: (among) => [`${among('crash', 'stop-peer')} ${among(...MACHINES)} ${among(1, 20)}`],
  },
  {
    weight: 1,
    make: (among) => {
      const machine = among(...MACHINES);
      return [
        `refuse-reboots ${machine} 100`,
        `reboot ${machine}`,
        'wait end+15',
        `stop-peer ${machine} 1`,
      ];
    },
  },
];

const ZONE_FAULTS: readonly StepKind[] = [
  { weight: 4, make: (among) => [`off ${among(...ZONES)} ${among(30, 240)}`] },
  { weight: 2, make: (among) => [`off ${among(...ZONES)} 240`, 'wait 70', 'deploy'] },
];

/** How the site grows from its first machine. Larger sites cost more CPU time. */
const GROWTHS: readonly { readonly weight: number; readonly steps: readonly string[] }[] = [
  { weight: 1, steps: [] },
  { weight: 2, steps: ['add aws 1'] },
  { weight: 5, steps: ['add aws 2'] },
  { weight: 1, steps: ['add aws 2', 'protect machine'] },
  { weight: 1, steps: ['add aws 2', 'wait 45', 'protect machine'] },
  { weight: 3, steps: ['add office 1', 'add paris 1', 'wait 45', 'protect zone'] },
  { weight: 1, steps: ['add aws 1', 'add office 1', 'add paris 1', 'protect zone'] },
];

/** About how many writes the longer commands send. */
const WRITE_COUNTS: Readonly<Record<string, number>> = {
  add: 12,
  deploy: 30,
  rollback: 8,
  protect: 10,
  reboot: 8,
  remove: 8,
  down: 8,
  erase: 5,
  replace: 7,
};

const OPERATION_STEP = /^(?!wait|look|doctor|off|crash|stop-peer|refuse-reboots).*[^&]$/;

/** Cuts the command short after one of its first writes, and mostly repeats it, or lets it run beside the next. */
function vary(random: Random, among: Among, text: string): readonly string[] {
  const [action = ''] = text.split(' ');
  const afterWrites = 1 + random.integer(WRITE_COUNTS[action] ?? 3);
  const cut = `${text} ${among('kill', 'kill', 'interrupt')}=${afterWrites}`;
  return among([`${text} &`], [cut], [cut, 'again'], [cut, 'again'], [cut, 'wait 30', 'again']);
}

export function generateProjectSequence(seed: number): Sequence {
  const random = createSeededRandom(`project ${seed}`);
  const among: Among = (...items) => items[random.integer(items.length)]!;
  const variants = createSeededRandom(`variants ${seed}`);
  const variant: Among = (...items) => items[variants.integer(items.length)]!;
  const apps = ['agent', 'budget', 'single'].filter(() => random.integer(4) === 0);
  const growth = pickWeighted(random, GROWTHS).steps;
  if (random.integer(2) === 0) apps.push('declared');
  const hasZones = growth.includes('protect zone');
  const operations = someKinds(random, [...OPERATIONS, ...(hasZones ? ZONE_OPERATIONS : [])]);
  const faults = someKinds(random, [...FAULTS, ...(hasZones ? ZONE_FAULTS : [])]);
  const faultShare = among(0, 0, 0.2, 0.4);
  const variedShare = among(0, 0.3, 0.6);
  const varied = (text: string, share: number): readonly string[] =>
    OPERATION_STEP.test(text) && random.float() < share ? vary(random, among, text) : [text];

  const grown = growth.flatMap((text) => varied(text, variedShare / 4));
  const texts = [
    ...variant(grown, grown, ['schedule', ...grown], [...grown, 'schedule']),
    `wait ${among(1, 20, 20)}`,
  ];
  for (let count = 0; count < LENGTH; count++) {
    const isFault = random.float() < faultShare;
    const made = pickWeighted(random, isFault ? faults : operations).make(among, variant);
    texts.push(...made.flatMap((text) => varied(text, variedShare)));
    texts.push(
      ...(isFault
        ? among([], ['wait 15', 'look'], ['wait 70'], ['wait end+15'])
        : among([], [], ['wait 1'], ['wait 15'])),
    );
  }
  texts.push(...variant([], [], ['reconfigure a'], ['reconfigure a', 'reconfigure b', 'look']));
  apps.push(...variant([], ['routed']));
  const setup = {
    isProject: true,
    apps,
    hasGoal: false,
    machines: SINGLE_MACHINES,
    hasRealTimeouts: false,
  };
  return { seed, setup, steps: texts.map(parseStep) };
}
