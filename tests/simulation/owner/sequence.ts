// A sequence of the simulated owner, and its form as one line of text:
//
//   7 files pg goal machines=3,1,1: off aws 130; wait 60; move paris @office &; evacuate writer

export const ZONES = ['aws', 'office', 'paris'] as const;

export interface Setup {
  /** Whether the owner starts with no cluster and a Compose project: see `project/`. */
  readonly isProject: boolean;
  /** The applications that run before the first step; for a project, its optional parts. */
  readonly apps: readonly string[];
  /** Whether the namespace has the goal `zone`, and so automatic failover. */
  readonly hasGoal: boolean;
  /** The number of machines in each of `ZONES`. */
  readonly machines: readonly number[];
  /** Whether the peers have the timeouts of production. Otherwise long ones are shortened. */
  readonly hasRealTimeouts: boolean;
}

export interface Step {
  /** The name of a command, of a fault, or `wait`. */
  readonly action: string;
  readonly args: readonly string[];
  /** The zone that a command is sent to, written `@ZONE`. Default: the home zone. */
  readonly via?: string | undefined;
  /** Whether the next step begins without waiting for the command, written `&`. */
  readonly isInBackground?: boolean;
}

export interface Sequence {
  /** Decides everything that the steps leave open, such as latencies and the order of turns. */
  readonly seed: number;
  readonly setup: Setup;
  readonly steps: readonly Step[];
}

export const SINGLE_MACHINES: readonly number[] = ZONES.map(() => 1);

/** The names of a zone's machines. */
export const machineNames = ({ machines }: Setup, zone: string): readonly string[] =>
  Array.from(
    { length: machines[ZONES.findIndex((name) => name === zone)] ?? 0 },
    (_, index) => `${zone}-p0${index + 1}`,
  );

function formatSetup({ isProject, apps, hasGoal, machines, hasRealTimeouts }: Setup): string {
  const words = isProject ? ['project', ...apps] : [...apps];
  if (hasGoal) words.push('goal');
  if (machines.some((count) => count > 1)) words.push(`machines=${machines.join()}`);
  if (hasRealTimeouts) words.push('real-timeouts');
  return words.join(' ');
}

function parseSetup(words: readonly string[]): Setup {
  const machines = words.find((word) => word.startsWith('machines='));
  return {
    isProject: words.includes('project'),
    apps: words.filter((word) => ![machines, 'project', 'goal', 'real-timeouts'].includes(word)),
    hasGoal: words.includes('goal'),
    machines: machines?.slice('machines='.length).split(',').map(Number) ?? SINGLE_MACHINES,
    hasRealTimeouts: words.includes('real-timeouts'),
  };
}

export function formatStep({ action, args, via, isInBackground }: Step): string {
  const words = [action, ...args];
  if (via !== undefined) words.push(`@${via}`);
  if (isInBackground === true) words.push('&');
  return words.join(' ');
}

export function parseStep(text: string): Step {
  const [action = '', ...words] = text.trim().split(/\s+/);
  return {
    action,
    args: words.filter((word) => word !== '&' && !word.startsWith('@')),
    via: words.find((word) => word.startsWith('@'))?.slice(1),
    isInBackground: words.includes('&'),
  };
}

export const formatSequence = ({ seed, setup, steps }: Sequence): string =>
  `${seed} ${formatSetup(setup)}: ${steps.map(formatStep).join('; ')}`;

export function parseSequence(line: string): Sequence {
  const [, seed, setup = '', steps = ''] = /^(\d+) ([^:]+):(.*)$/.exec(line.trim()) ?? [];
  if (seed === undefined) throw new Error(`expected "SEED SETUP: STEP; STEP", but got "${line}"`);
  return {
    seed: Number(seed),
    setup: parseSetup(setup.trim().split(/\s+/)),
    steps: steps
      .split(';')
      .filter((step) => step.trim() !== '')
      .map(parseStep),
  };
}
