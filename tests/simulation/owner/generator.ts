// Generates the owner's sequence for a seed: a setup, and commands, faults and pauses in random order.

import { STANDBY_TIMEOUT_MS } from '../../../actors/zone/federation/writers/primary-plan.ts';
import { createSeededRandom, shuffled, type Random } from '../../../runtime/index.ts';
import {
  machineNames,
  parseStep,
  SINGLE_MACHINES,
  ZONES,
  type Sequence,
  type Setup,
  type Step,
} from './sequence.ts';
import { SHORT_STANDBY_TIMEOUT_MS } from './world.ts';
import { pickWeighted, someKinds } from './weighted-choice.ts';

/** A second fault does the most harm while the zones recover from the first. */
const FAULT_SHARE_IN_RECOVERY = 0.8;

/** The random choices from which steps are made. */
interface Choices {
  readonly among: <T>(...items: readonly T[]) => T;
  readonly zone: () => string;
  /** A zone, and more often than the others the zone where an application runs. */
  readonly targetZone: () => string;
  readonly targetMachine: () => string;
  readonly machine: () => string;
  /** Two zones. */
  readonly link: () => string;
  readonly someZones: () => string;
  readonly app: () => string;
  /** The length of an outage in seconds: before a failover, beyond it, or beyond the replacement of a standby. */
  readonly outage: () => number;
}

interface StepKind {
  readonly weight: number;
  /** A step, and perhaps another that undoes it a little later. */
  readonly make: (choose: Choices) => readonly string[];
}

const withUndo = (action: string, undo: string, target: string): readonly string[] => [
  `${action} ${target}`,
  `${undo} ${target}`,
];

const QUERIES = [
  'doctor',
  'zones',
  'zones late',
  'move shop',
  'protect shop',
  'get pods,pvc',
  'volumes trash',
];

const COMMANDS: readonly StepKind[] = [
  { weight: 5, make: ({ zone }) => [`move ${zone()}`] },
  { weight: 3, make: ({ targetZone }) => withUndo('evacuate', 'open', targetZone()) },
  { weight: 2, make: ({ someZones }) => [`spread ${someZones()}`] },
  { weight: 2, make: () => ['unspread', `spread ${ZONES.join()}`] },
  {
    weight: 1,
    make: ({ among }) => [among('goal zone', 'goal nothing', 'writers stay', 'writers move')],
  },
  { weight: 1, make: () => ['failover'] },
  { weight: 1, make: ({ among, targetZone }) => [`${among('lost', 'retire')} ${targetZone()}`] },
  {
    weight: 1,
    make: ({ among, machine }) => withUndo(among('cordon', 'drain'), 'uncordon', machine()),
  },
  { weight: 1, make: () => ['apply extra'] },
  { weight: 1, make: ({ among }) => [among('start-over', 'start-over undelete')] },
  { weight: 1, make: ({ app }) => [`drop-standby ${app()}`] },
  { weight: 1, make: ({ app, among }) => [`grow ${app()} ${among(2, 3, 4)}Mi`] },
  { weight: 1, make: ({ app }) => withUndo('stop', 'start', app()) },
  { weight: 1, make: ({ app }) => withUndo('delete', 'apply', app()) },
  { weight: 1, make: ({ app }) => withUndo('erase', 'apply', app()) },
  { weight: 2, make: ({ app }) => withUndo('erase', 'undelete', app()) },
  { weight: 1, make: () => ['purge'] },
  { weight: 1, make: ({ app, among }) => [`${among('restart', 'delete-pods')} ${app()}`] },
  { weight: 1, make: ({ among }) => [`skein ${among(...QUERIES)}`] },
];

const FAULTS: readonly StepKind[] = [
  { weight: 4, make: ({ targetZone, outage }) => [`off ${targetZone()} ${outage()}`] },
  { weight: 1, make: ({ targetMachine, outage }) => [`off ${targetMachine()} ${outage()}`] },
  {
    weight: 2,
    make: ({ among, targetZone, targetMachine, outage }) => [
      `isolate ${among(targetZone(), targetMachine())} ${outage()}`,
    ],
  },
  {
    weight: 2,
    make: ({ among, link, outage }) => [`${among('cut', 'one-way')} ${link()} ${outage()}`],
  },
  {
    weight: 2,
    make: ({ among, targetMachine }) => [`freeze ${targetMachine()} ${among(5, 15, 45)}`],
  },
  {
    weight: 2,
    make: ({ among, targetMachine }) => [
      `${among('crash', 'stop-peer')} ${targetMachine()} ${among(1, 5, 20)}`,
    ],
  },
];

/** Some pauses end just before a fault does, so that the next step meets the recovery from that fault. */
const OVERLAPPING_PAUSES = ['0', '3', '15', '45', 'end-1', 'end-1', 'end-1', 'end+15', 'end+15'];

interface Pace {
  readonly weight: number;
  /** Commands and faults in a sequence, apart from the commands that undo others. */
  readonly length: number;
  readonly pausesAfterCommand: readonly string[];
  readonly pausesAfterFault: readonly string[];
  /** The share of commands that are not waited for. */
  readonly backgroundShare: number;
  readonly faultShares: readonly number[];
}

const PACES: readonly Pace[] = [
  // Faults in turn, each of which meets whatever the recovery from the last one has left behind.
  {
    weight: 2,
    length: 4,
    pausesAfterCommand: ['15'],
    pausesAfterFault: ['end+15'],
    backgroundShare: 0,
    faultShares: [0.7, 0.9],
  },
  // A patient owner, among many faults.
  {
    weight: 4,
    length: 6,
    pausesAfterCommand: ['0', '1', '3', '15', 'end-1'],
    pausesAfterFault: OVERLAPPING_PAUSES,
    backgroundShare: 0.1,
    faultShares: [0.2, 0.5, 0.7],
  },
  // A hasty owner, whose commands race with each other. Some of them come just as a pod has stopped.
  {
    weight: 4,
    length: 10,
    pausesAfterCommand: ['0', '0', '3', '0.3', '1', '10', 'stop', 'stop', 'stop'],
    pausesAfterFault: OVERLAPPING_PAUSES,
    backgroundShare: 0.5,
    faultShares: [0, 0, 0.15],
  },
];

function generateSetup(random: Random): Setup {
  const { apps } = pickWeighted(random, [
    { weight: 2, apps: ['files'] },
    { weight: 1, apps: ['pg'] },
    { weight: 1, apps: ['files', 'pg'] },
  ]);
  // Larger zones and real timeouts cost several times as much CPU time.
  const { machines } = pickWeighted(random, [
    { weight: 34, machines: SINGLE_MACHINES },
    { weight: 3, machines: [3, 1, 1] },
    { weight: 2, machines: [1, 3, 1] },
    { weight: 1, machines: [3, 3, 3] },
  ]);
  return {
    isProject: false,
    apps,
    machines,
    hasGoal: random.integer(3) > 0,
    hasRealTimeouts: random.integer(20) === 0,
  };
}

function createChoices(random: Random, setup: Setup): Choices {
  const among = <T>(...items: readonly T[]): T => items[random.integer(items.length)]!;
  const zone = (): string => among(...ZONES);
  const machine = (): string => among(...machineNames(setup, zone()));
  const standbySeconds =
    (setup.hasRealTimeouts ? STANDBY_TIMEOUT_MS : SHORT_STANDBY_TIMEOUT_MS) / 1_000;
  return {
    among,
    zone,
    machine,
    targetZone: () => among('writer', zone()),
    targetMachine: () => among('writer-machine', machine()),
    link: () => shuffled(random, ZONES).slice(0, 2).join(' '),
    someZones: () =>
      shuffled(random, ZONES)
        .slice(0, among(1, 2, 2, 3))
        .join(),
    app: () => among(...setup.apps),
    outage: () => among(5, 20, 50, standbySeconds + 50, standbySeconds + 50),
  };
}

export function generateSequence(seed: number): Sequence {
  const random = createSeededRandom(`owner ${seed}`);
  const setup = generateSetup(random);
  const choose = createChoices(random, setup);
  const { among } = choose;
  const commands = someKinds(random, COMMANDS);
  const faults = someKinds(random, FAULTS);
  const pace = pickWeighted(random, PACES);
  const faultShare = among(...pace.faultShares);

  const withPause = (step: Step, pauses: readonly string[]): readonly Step[] => {
    const pause = among(...pauses);
    return pause === '0' ? [step] : [step, { action: 'wait', args: [pause] }];
  };
  const commandSteps = (text: string): readonly Step[] => {
    const via = among(undefined, choose.zone());
    return withPause(
      { ...parseStep(text), via, isInBackground: random.float() < pace.backgroundShare },
      pace.pausesAfterCommand,
    );
  };

  const steps: Step[] = [];
  let undos: string[] = [];
  for (let count = 0; count < pace.length; count++) {
    const meetsRecovery = faultShare > 0 && steps.at(-1)?.args[0] === 'end-1';
    const isFault = random.float() < (meetsRecovery ? FAULT_SHARE_IN_RECOVERY : faultShare);
    const [text = '', ...undo] = pickWeighted(random, isFault ? faults : commands).make(choose);
    steps.push(
      ...(isFault ? withPause(parseStep(text), pace.pausesAfterFault) : commandSteps(text)),
    );
    undos.push(...undo);
    const due = undos.filter(() => random.integer(3) === 0);
    undos = undos.filter((one) => !due.includes(one));
    steps.push(...due.flatMap(commandSteps));
  }
  return { seed, setup, steps };
}
