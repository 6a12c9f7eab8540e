// `skein port-forward`: forwards local ports to the ports of a pod.

import { createServer, type Server, type Socket } from 'node:net';
import { namespaceFlag, type Command, type Invocation } from '../../shell/command.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { findPods } from '../../objects/pod-choice.ts';
import { joinPort } from '../../client/streams/port-socket.ts';
import { withQuery } from '../../client/api/collection.ts';
import type { Pod, Service } from 'kubernetes-types/core/v1.d.ts';

const NAME = 'port-forward';
const LARGEST_PORT = 65_535;
const LOCALHOST = ['127.0.0.1', '::1'];

/** A local port (0 for any free port), and the remote port by number or name. */
interface PortMapping {
  readonly local: number | undefined;
  readonly remote: string;
}

/** Parses `8080:80`, `80`, `:80` and `8080:http`. */
export function parseForward(text: string): PortMapping {
  const [, local, remote = ''] = /^(?:(\d*):)?([a-z0-9-]+)$/i.exec(text) ?? [];
  const isPort = (port: string, least: number): boolean =>
    Number(port) >= least && Number(port) <= LARGEST_PORT;
  const isNumber = /^\d+$/.test(remote);
  const isGood = remote !== '' && (!isNumber || isPort(remote, 1)) && isPort(local ?? '0', 0);
  if (!isGood) {
    throw wrongUsage(`${JSON.stringify(text)} is not [LOCAL:]PORT, such as 8080:80.`);
  }
  if (local === undefined) return { local: isNumber ? Number(remote) : undefined, remote };
  return { local: Number(local), remote };
}

/** The Service that the argument names. Undefined for anything else. */
async function serviceOf({ session }: Invocation, target: string): Promise<Service | undefined> {
  const [kind = '', name] = target.split('/');
  if (name === undefined) return undefined;
  const { client, resources, namespace } = await session();
  const resource = (await resources()).named(kind);
  if (resource.kind !== 'Service') return undefined;
  return client.api.services(namespace).get(name);
}

/** Finds the pod's port by the number or name of the Service's port, or of the pod's own port. */
function portOf(pod: Pod, service: Service | undefined, remote: string): number {
  const offered = service?.spec?.ports ?? [];
  const servicePort = offered.find(({ name, port }) => name === remote || String(port) === remote);
  if (service !== undefined && servicePort === undefined) {
    const known = offered.map(({ port }) => port).join(', ');
    throw refused(`The Service ${service.metadata?.name} has no port ${remote}. It has: ${known}.`);
  }
  const wanted = String(servicePort?.targetPort ?? servicePort?.port ?? remote);
  if (/^\d+$/.test(wanted)) return Number(wanted);
  const ports = (pod.spec?.containers ?? []).flatMap((container) => container.ports ?? []);
  const found = ports.find(({ name }) => name === wanted);
  if (found !== undefined) return found.containerPort;
  const known = ports.map(({ name, containerPort }) => name ?? containerPort).join(', ') || 'none';
  throw refused(`The pod ${pod.metadata?.name} has no port named ${wanted}. It has: ${known}.`);
}

/** Resolves with the port once the server listens. */
function listen(server: Server, port: number, host: string): Promise<number> {
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      const isTaken = error.code === 'EADDRINUSE';
      const why = isTaken ? 'the port is in use' : error.message;
      const hint = isTaken
        ? ` Choose another port: ${port + 1}:PORT, or :PORT for a free one.`
        : '';
      reject(refused(`Cannot listen on ${host}:${port}: ${why}.${hint}`));
    });
    server.listen(port, host, () => resolve((server.address() as { port: number }).port));
  });
}

const shownHost = (host: string): string => (host.includes(':') ? `[${host}]` : host);

/** `localhost` has an IPv4 and an IPv6 address, and a machine may lack one of them. */
async function listenAll(
  { args, terminal }: Invocation,
  mapping: PortMapping,
  port: number,
  accept: (local: Socket) => void,
): Promise<readonly Server[]> {
  const given = args.texts('address').flatMap((text) => text.split(','));
  const hosts = (given.length === 0 ? ['localhost'] : given).flatMap((host) =>
    host === 'localhost' ? LOCALHOST : [host],
  );
  const servers: Server[] = [];
  let local = mapping.local ?? port;
  let failure: unknown;
  for (const host of hosts) {
    const server = createServer(accept);
    try {
      local = await listen(server, local, host);
      servers.push(server);
      terminal.out(`Forwarding from ${shownHost(host)}:${local} -> ${port}\n`);
    } catch (error) {
      failure ??= error;
      if (!LOCALHOST.includes(host)) break;
    }
  }
  const isEnough = servers.length === hosts.length || (servers.length > 0 && given.length === 0);
  if (isEnough) return servers;
  for (const server of servers) server.close();
  throw failure;
}

/** Runs until it is interrupted or the pod is gone. */
async function forward(
  invocation: Invocation,
  pod: Pod,
  mappings: readonly (readonly [PortMapping, number])[],
): Promise<void> {
  const { terminal, session } = invocation;
  const { client } = await session();
  const { name = '', namespace = '' } = pod.metadata ?? {};
  const base = client.api.pods(namespace).path(name, { subresource: 'portforward' });
  const open = new Set<Socket>();
  const servers: Server[] = [];
  try {
    await new Promise<void>((resolve, reject) => {
      const join = (port: number) => (local: Socket) => {
        terminal.out(`Handling connection for ${local.localPort}\n`);
        open.add(local);
        local.on('close', () => open.delete(local));
        joinPort(client, withQuery(base, { ports: port }), local).then(
          (problem) => problem !== undefined && terminal.err(`${problem}\n`),
          reject,
        );
      };
      if (terminal.interrupted.aborted) resolve();
      terminal.interrupted.addEventListener('abort', () => resolve(), { once: true });
      const listening = async (): Promise<void> => {
        for (const [mapping, port] of mappings) {
          servers.push(...(await listenAll(invocation, mapping, port, join(port))));
        }
      };
      listening().catch(reject);
    });
  } finally {
    for (const server of servers) server.close();
    for (const local of open) local.destroy();
  }
}

export const portForwardCommand: Command = {
  name: NAME,
  summary: 'Forward local ports to a pod or a Service',
  usage: 'POD | KIND/NAME [LOCAL:]PORT…',
  flags: {
    address: {
      value: 'ADDRESS,…',
      repeatable: true,
      help: 'listen address (default: localhost; 0.0.0.0 for all interfaces)',
    },
    ...namespaceFlag,
  },
  asksPeer: true,
  examples: ['skein port-forward svc/hello 8080', 'skein port-forward web-0 8443:443 :9090'],
  run: async (invocation) => {
    const [target, ...ports] = invocation.args.positionals;
    if (target === undefined || ports.length === 0) {
      throw wrongUsage('Specify a pod and ports: POD 8080:80.');
    }
    const mappings = ports.map(parseForward);
    const session = await invocation.session();
    const [pod] = await findPods(session, target, undefined);
    const service = await serviceOf(invocation, target);
    const paired = mappings.map(
      (mapping) => [mapping, portOf(pod!, service, mapping.remote)] as const,
    );
    await forward(invocation, pod!, paired);
  },
};
