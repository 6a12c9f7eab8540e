// Chooses ports for three demo peers: the ports of the last run, the ports that the user set, or the first free ports.

import { createServer } from 'node:net';
import { CommandFailure, EXIT, refused, wrongUsage } from '../../shell/failure.ts';
import { DEFAULT_API_PORT, DEFAULT_MESH_PORT } from '../host/host-flags.ts';

/** One port for each peer. */
export interface PortPlan {
  readonly mesh: readonly number[];
  readonly api: readonly number[];
}

/** The first of three ports; undefined when the program may choose. */
export interface PinnedPorts {
  readonly mesh: number | undefined;
  readonly api: number | undefined;
}

const HOST = '127.0.0.1';
/** How many groups of three ports are tried above the default port. */
const TRIPLES_LIMIT = 100;
const LAST_PORT = 65_535;

/** Parses a port from 1 to 65533, from a flag or a variable. Throws a usage error. */
export function pinnedPort(label: string, text: string | undefined): number | undefined {
  if (text === undefined || text === '') return undefined;
  const port = Number(text);
  if (/^\d{1,5}$/.test(text) && port >= 1 && port + 2 <= LAST_PORT) return port;
  throw wrongUsage(`${label} ${JSON.stringify(text)} is not a port from 1 to ${LAST_PORT - 2}.`);
}

/** Resolves with the reason why the port cannot be used; undefined if the port is free. */
function trouble(port: number): Promise<string | undefined> {
  return new Promise((resolve) => {
    const probe = createServer();
    probe.once('error', (error: NodeJS.ErrnoException) => {
      const isTaken = error.code === 'EADDRINUSE';
      resolve(isTaken ? 'another program listens on it' : error.message);
    });
    probe.listen({ host: HOST, port, exclusive: true }, () =>
      probe.close(() => resolve(undefined)),
    );
  });
}

const triple = (first: number, count: number): readonly number[] =>
  Array.from({ length: count }, (_, index) => first + index);

async function firstProblem(ports: readonly number[]): Promise<string | undefined> {
  for (const port of ports) {
    const why = await trouble(port);
    if (why !== undefined) return `port ${port} of ${HOST} cannot be used: ${why}`;
  }
  return undefined;
}

/** The first free ports in a row, from `first` on. Throws when there are none nearby. */
export async function freePorts(first: number, count: number): Promise<readonly number[]> {
  for (let tried = 0; tried < TRIPLES_LIMIT; tried++) {
    const ports = triple(first + tried * count, count);
    if ((await firstProblem(ports)) === undefined) return ports;
  }
  throw refused(
    `No ${count} consecutive free ports were found from ${first} up. ` +
      'Pin others with --mesh-port N and --api-port N.',
  );
}

async function pinnedOrFree(
  label: string,
  pinned: number | undefined,
  first: number,
  count: number,
): Promise<readonly number[]> {
  if (pinned === undefined) return freePorts(first, count);
  const ports = triple(pinned, count);
  const why = await firstProblem(ports);
  if (why === undefined) return ports;
  throw refused(`${label} ${pinned}: ${why}. Stop that program, or pin another port.`);
}

/** Chooses ports for new peers. */
export async function choosePorts(pinned: PinnedPorts, count: number): Promise<PortPlan> {
  return {
    mesh: await pinnedOrFree('--mesh-port', pinned.mesh, DEFAULT_MESH_PORT, count),
    api: await pinnedOrFree('--api-port', pinned.api, DEFAULT_API_PORT, count),
  };
}

/** Existing peers keep their ports, because they find each other by their old addresses. */
export async function keepPorts(plan: PortPlan, pinned: PinnedPorts): Promise<PortPlan> {
  const mesh = plan.mesh[0];
  const api = plan.api[0];
  const moved =
    (pinned.mesh !== undefined && pinned.mesh !== mesh) ||
    (pinned.api !== undefined && pinned.api !== api);
  if (moved) {
    throw new CommandFailure(
      EXIT.refused,
      `The peers in .skein were created with the ports ${mesh} (mesh) and ${api} (API) and keep them. ` +
        'Omit the pinned ports, or remove .skein to start over.',
    );
  }
  const why = await firstProblem([...plan.mesh, ...plan.api]);
  if (why === undefined) return plan;
  throw refused(
    `The peers in .skein keep their ports, and ${why}. Another \`npm start\` may be running here. ` +
      'Stop that program, or remove .skein to start over.',
  );
}
