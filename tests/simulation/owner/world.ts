// The owner's three zones, and the loop that advances virtual time while the owner's script runs.

import type { PeerTimeouts } from '../../../actors/peer/peer-options.ts';
import { wait, type Clock } from '../../../runtime/index.ts';
import { call, type ApiAnswer } from '../api-client.ts';
import type { Cluster, Member } from '../cluster.ts';
import { raiseZones, type TiedZones } from '../federated-zones.ts';
import { ZONES, type Sequence, type Setup } from './sequence.ts';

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
  /** Virtual time stands still until the work is done. */
  readonly awaitRealWork: <T>(work: Promise<T>) => Promise<T>;
  /** Lets a task run beside the script. An error of the task ends the run. */
  readonly spawn: (task: Promise<unknown>) => void;
  /** Ends the run with a violation. */
  readonly fail: (check: string, message: string) => void;
  /** Adds a line to the transcript. */
  readonly note: (text: string) => void;
  /** Advances virtual time until the script has ended or a check has failed. */
  readonly run: (script: () => Promise<void>) => Promise<Violation | undefined>;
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
  const zones = await raiseZones(seed, sizes, { geoVolumes: true, timeouts });
  const { simulation } = zones.world;
  const { clock } = simulation.peer('owner');
  const realWork: Promise<unknown>[] = [];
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
    while (!hasEnded()) {
      const until = (): boolean => hasEnded() || realWork.length > 0;
      if (!(await simulation.run({ until, limitMs: RUN_LIMIT_MS })))
        throw new Error("the owner's script does not end");
      await Promise.allSettled(realWork.splice(0));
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
    awaitRealWork: async (work) => {
      realWork.push(work);
      // The caller continues at this event, however long the work takes.
      await sleep(0);
      return work;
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
