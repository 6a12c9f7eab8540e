// Finds out before an installation which ports of the machines the others, and this computer, reach.

import { mapConcurrently } from '../../runtime/index.ts';
import type { HostPort } from '../../mesh/index.ts';
import { addressesOf, nameOf, type PeerPorts } from './add-plan.ts';
import type { Inspected } from './inspection.ts';
import { CONCURRENCY } from './machine-list.ts';
import { THIS_COMPUTER, type ClosedPort } from './port-findings.ts';
import {
  probeFrom,
  readFirewall,
  startListeners,
  stopListeners,
  type Probe,
} from './port-probes.ts';
import type { Connections } from './ssh.ts';

const INGRESS_PORTS = [80, 443];
/** Each machine tries this many of the others, so that the work grows only linearly. */
const TARGETS_LIMIT = 4;

export interface PortCheck {
  readonly machines: readonly Inspected[];
  readonly portsOf: (machine: Inspected) => PeerPorts;
  /** The machine that the others will join, unless they join a running zone. */
  readonly founder: Inspected | undefined;
  /** The machines that join a running zone, and the addresses of its peers. */
  readonly joining: {
    readonly machines: readonly Inspected[];
    readonly peers: readonly PeerAddress[];
  };
  /** The machine at which this computer will sign in. */
  readonly entry: Inspected | undefined;
}

export interface PeerAddress extends HostPort {
  readonly name: string;
}

export interface Reachability {
  readonly closed: readonly ClosedPort[];
  /** The addresses of a machine that all who have tried it have reached. */
  readonly commonAddresses: (machine: Inspected) => readonly string[];
}

interface Attempt extends Probe {
  readonly target: string;
  readonly isNeeded: boolean;
}

interface Outcome extends Attempt {
  readonly from: string;
  readonly isReached: boolean;
}

const greetingOf = (machine: Inspected): string => `skein-check-${nameOf(machine)}`;

function clientPorts(machine: Inspected, { api, servesIngress }: PeerPorts): readonly number[] {
  // A running peer listens on the ports of Ingresses only once there is one.
  const isChecked = servesIngress && !machine.hasService;
  return [api, ...INGRESS_PORTS.filter((port) => isChecked && !machine.usedPorts.includes(port))];
}

function attemptsAt(machine: Inspected, port: number, isNeeded: boolean): readonly Attempt[] {
  const greeting = machine.hasService ? undefined : greetingOf(machine);
  return addressesOf(machine).map((host) => ({
    host,
    port,
    greeting,
    target: nameOf(machine),
    isNeeded,
  }));
}

async function tryAll(
  { machines, portsOf, founder, joining, entry }: PortCheck,
  targets: readonly Inspected[],
  { reaches }: Connections,
): Promise<readonly Outcome[]> {
  const fromMachine = async (machine: Inspected): Promise<readonly Outcome[]> => {
    const next = targets.indexOf(machine) + 1;
    const neighbours = [...targets.slice(next), ...targets.slice(0, next)].slice(0, TARGETS_LIMIT);
    const others = targets.filter(
      (one) => one !== machine && (one === founder || neighbours.includes(one)),
    );
    const ofZone = joining.machines.includes(machine) ? joining.peers : [];
    const attempts = [
      ...ofZone.map(({ name, host, port }) => ({ host, port, target: name, isNeeded: true })),
      ...others.flatMap((one) => attemptsAt(one, portsOf(one).mesh, one === founder)),
    ].filter(({ host }) => !machine.addresses.includes(host));
    const reached = await probeFrom(machine.remote, attempts);
    return attempts.map((one) => ({
      ...one,
      from: nameOf(machine),
      isReached: reached.includes(one),
    }));
  };
  const fromComputer = (machine: Inspected): Promise<readonly Outcome[]> =>
    Promise.all(
      clientPorts(machine, portsOf(machine))
        .flatMap((port) =>
          attemptsAt(machine, port, machine === entry && port === portsOf(machine).api),
        )
        .map(async (one) => ({
          ...one,
          from: THIS_COMPUTER,
          isReached: await reaches({ host: one.host, port: one.port }, one.greeting),
        })),
    );
  const outcomes = await Promise.all([
    mapConcurrently(machines, CONCURRENCY, fromMachine),
    mapConcurrently(targets, CONCURRENCY, fromComputer),
  ]);
  return outcomes.flat(2);
}

/** A port is closed if no address of the machine works. One peer of a running zone is enough to join it. */
function failuresOf(outcomes: readonly Outcome[], { joining }: PortCheck): readonly Outcome[] {
  const reached = outcomes.filter(({ isReached }) => isReached);
  const isOfZone = ({ target }: Outcome): boolean =>
    joining.peers.some(({ name }) => name === target);
  return outcomes
    .filter(
      ({ from, target, port }) =>
        !reached.some((one) => one.from === from && one.target === target && one.port === port),
    )
    .map((failure) =>
      failure.from !== THIS_COMPUTER &&
      isOfZone(failure) &&
      reached.some((one) => one.from === failure.from && isOfZone(one))
        ? { ...failure, isNeeded: false }
        : failure,
    );
}

export async function checkPorts(
  check: PortCheck,
  connections: Connections,
): Promise<Reachability> {
  const { machines, portsOf } = check;
  const bare = machines.filter(({ hasService }) => !hasService);
  const unchecked = new Set(machines.filter(({ peer }) => peer === undefined));
  let outcomes: readonly Outcome[];
  try {
    await mapConcurrently(bare, CONCURRENCY, async (machine) => {
      const ports = [portsOf(machine).mesh, ...clientPorts(machine, portsOf(machine))];
      if (await startListeners(machine.remote, ports, greetingOf(machine)))
        unchecked.delete(machine);
    });
    outcomes = await tryAll(
      check,
      machines.filter((machine) => !unchecked.has(machine)),
      connections,
    );
  } finally {
    await mapConcurrently(bare, CONCURRENCY, async (machine) => {
      if (!(await stopListeners(machine.remote))) unchecked.add(machine);
    });
  }
  const failures = failuresOf(outcomes, check).filter(
    ({ target }) => !bare.some((machine) => unchecked.has(machine) && nameOf(machine) === target),
  );
  const firewalls = new Map(
    await mapConcurrently(
      machines.filter((machine) => failures.some(({ target }) => target === nameOf(machine))),
      CONCURRENCY,
      async (machine) => [nameOf(machine), await readFirewall(machine.remote)] as const,
    ),
  );
  return {
    closed: failures.map(({ target, port, from, isNeeded }) => ({
      machine: target,
      port,
      from,
      isNeeded,
      firewall: firewalls.get(target)?.(port),
    })),
    commonAddresses: (machine) => {
      const { mesh, api } = portsOf(machine);
      const own = outcomes.filter(
        ({ target, port }) => target === nameOf(machine) && [mesh, api].includes(port),
      );
      return [...new Set(own.map(({ host }) => host))].filter((address) =>
        own.every(({ host, isReached }) => host !== address || isReached),
      );
    },
  };
}
