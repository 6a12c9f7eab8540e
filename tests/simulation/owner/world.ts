// The owner's zones, and the loop that advances virtual time while the owner's script runs.

import type { PeerTimeouts } from '../../../actors/peer/peer-options.ts';
import { wait, type Clock, type Random } from '../../../runtime/index.ts';
import { call, type ApiAnswer } from '../api-client.ts';
import type { Cluster, Member } from '../cluster.ts';
import { raiseZones, type TiedZones } from '../federated-zones.ts';
import { ZONES, type Sequence, type Setup } from './sequence.ts';
import { watchRealWork } from './real-work.ts';

/** Longer than every failover, so that events keep the order that they have in production. */
export const SHORT_STANDBY_TIMEOUT_MS = 70_000;

/** The term that a zone under load uses. */
const LONG_DUTY_LEASE_MS = 60_000;

export interface Machine {
  readonly zone: string;
  readonly cluster: Cluster;
  readonly member: Member;
}

export interface Violation {
  /** The name of the check that failed. */
  readonly check: string;
  readonly message: string;
}

export interface OwnerWorld {
  readonly zones: TiedZones;
  readonly machines: readonly Machine[];
  /** The true time, which no fault stops. */
  readonly clock: Clock;
  readonly random: Random;
  readonly sleep: (seconds: number) => Promise<void>;
  /** Polls the condition. False if it does not hold in time. */
  readonly waitFor: (
    holds: () => boolean,
    timeoutSeconds: number,
    pollSeconds?: number,
  ) => Promise<boolean>;
  /** Calls `act` at intervals until the run ends. */
  readonly every: (seconds: number, act: () => Promise<void> | void) => void;
  /** Reads from a zone's public API. The status is 0 if no peer responds. */
  readonly get: (zone: string, path: string) => Promise<ApiAnswer>;
  /** Lets a task run beside the script. An error of the task ends the run. */
  readonly spawn: (task: Promise<unknown>) => void;
  /** Ends the run with a violation. */
  readonly fail: (check: string, message: string) => void;
  /** Adds a line to the transcript. */
  readonly note: (text: string) => void;
  /** Advances virtual time until the script has ended or a check has failed. */
  readonly run: (script: () => Promise<void>) => Promise<Violation | undefined>;
}

export interface ScriptOptions extends Pick<WorldOptions, 'print'> {
  /** An empty directory for the laptop. */
  readonly home: string;
}

/** An owner who is ready to run a sequence. */
export interface OwnerScript {
  readonly world: OwnerWorld;
  readonly run: (onStep: () => void) => Promise<void>;
  readonly commandCount: () => number;
}

const POLL_SECONDS = 0.5;
const RUN_LIMIT_MS = 24 * 3_600_000;
const NO_ANSWER: ApiAnswer = { status: 0, body: undefined, warnings: [] };

/** Duties keep their short leases wherever another machine could take them over. */
function timeoutsOf({ hasRealTimeouts, machines }: Setup): PeerTimeouts {
  if (hasRealTimeouts) return {};
  const standbyMs = SHORT_STANDBY_TIMEOUT_MS;
  return machines.some((count) => count > 1)
    ? { standbyMs }
    : { standbyMs, dutyLeaseMs: LONG_DUTY_LEASE_MS };
}

export async function openWorld(
  { seed, setup }: Sequence,
  print?: (line: string) => void,
): Promise<OwnerWorld> {
  const sizes = Object.fromEntries(ZONES.map((zone, index) => [zone, setup.machines[index] ?? 1]));
  const timeouts = timeoutsOf(setup);
  return createWorld(await raiseZones(seed, sizes, { geoVolumes: true, timeouts }), { print });
}

export interface WorldOptions {
  /** Receives the transcript. */
  readonly print?: ((line: string) => void) | undefined;
  /** Whether commands read and write real files, during which virtual time stands still. */
  readonly usesFiles?: boolean;
}

export function createWorld(
  zones: TiedZones,
  { print, usesFiles = false }: WorldOptions,
): OwnerWorld {
  const { simulation } = zones.world;
  const { clock, random } = simulation.peer('owner');
  const errors: unknown[] = [];
  let violation: Violation | undefined;

  const sleep = (seconds: number): Promise<void> => wait(clock, seconds * 1_000);
  const spawn = (task: Promise<unknown>): void => void task.catch((error) => errors.push(error));
  const note = (text: string): void =>
    print?.(`[${(simulation.nowMs() / 1_000).toFixed(1)}] ${text}`);
  const repeat = async (seconds: number, act: () => Promise<void> | void): Promise<void> => {
    for (;;) {
      await sleep(seconds);
      await act();
    }
  };

  const run: OwnerWorld['run'] = async (script) => {
    let isDone = false;
    spawn(script().then(() => (isDone = true)));
    const hasEnded = (): boolean => isDone || violation !== undefined || errors.length > 0;
    const realWork = usesFiles ? watchRealWork() : undefined;
    const until = (): boolean => hasEnded() || realWork?.isRunning() === true;
    try {
      while (!hasEnded()) {
        if (!(await simulation.run({ until, limitMs: RUN_LIMIT_MS })))
          throw new Error("the owner's script does not end");
        await realWork?.untilDone();
      }
    } finally {
      realWork?.stopWatching();
    }
    if (errors.length > 0) throw errors[0];
    return violation;
  };

  return {
    zones,
    machines: [...zones.zones].flatMap(([zone, cluster]) =>
      cluster.members().map((member) => ({ zone, cluster, member })),
    ),
    clock,
    random,
    sleep,
    waitFor: async (holds, timeoutSeconds, pollSeconds = POLL_SECONDS) => {
      for (let waited = 0; !holds() && waited < timeoutSeconds; waited += pollSeconds)
        await sleep(pollSeconds);
      return holds();
    },
    every: (seconds, act) => spawn(repeat(seconds, act)),
    get: async (zone, path) => {
      const [member] = zones.of(zone).up();
      return member === undefined
        ? NO_ANSWER
        : call(zones.of(zone), member, { method: 'GET', path });
    },
    spawn,
    fail: (check, message) => {
      note(`${check}: ${message}`);
      violation ??= { check, message };
    },
    note,
    run,
  };
}
