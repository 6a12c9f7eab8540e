// A client, a machine and its pods as network namespaces, in which the machine's rules route to the pods.
//
//   client 192.0.2.2, 192.0.2.3, 2001:db8::2 --- machine --- pods 10.244.0.2 to .4, fd00:244::2 to ::4
//
// The cluster addresses are local to the machine, as on real ones, where a program listens at all addresses, port 8080.

import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { promisify } from 'node:util';

const run = promisify(execFile);

export interface Question {
  readonly protocol: 'tcp' | 'udp';
  readonly to: string;
  readonly port: number;
  readonly from?: string;
  /** Whether the next question is asked without waiting for an answer. */
  readonly isVain?: boolean;
}

export interface ServiceNetworks {
  /** The command prefix that runs a program there. */
  readonly inside: Readonly<Record<'client' | 'machine' | 'pods', readonly string[]>>;
  /** The address of the pod that answered each, and whom it has heard of over UDP until then. */
  readonly ask: (
    questions: readonly Question[],
  ) => Promise<readonly { readonly pod: string; readonly received: readonly string[] }[]>;
  readonly close: () => Promise<void>;
}

/** Each pod answers at port 8080 who it is. The list of clients is cut, so that it fits into a datagram. */
const SERVE = `
const received = [];
const say = (pod) => JSON.stringify({ pod, received: received.slice(-1000) });
for (const pod of process.argv.slice(1)) {
  require('net').createServer((s) => { s.on('error', () => {}); s.end(say(pod)); }).listen(8080, pod, () => process.send(''));
  const udp = require('dgram').createSocket(pod.includes(':') ? 'udp6' : 'udp4');
  udp.on('message', (_, from) => { received.push(from.address); udp.send(say(pod), from.port, from.address); });
  udp.bind(8080, pod);
}
process.on('disconnect', () => process.exit());`;

/** All UDP requests to one frontend use one socket, so that they are one flow. */
const ASK = `
const sockets = new Map();
const ask = ({ protocol, to, port, from, isVain }) => new Promise((resolve) => {
  const end = (text) => resolve(JSON.parse(text));
  if (protocol === 'tcp') {
    const socket = require('net').connect({ host: to, port, localAddress: from });
    return require('stream/consumers').text(socket).then(end, (e) => resolve({ pod: e.code, received: [] }));
  }
  const key = to + port + from;
  const socket = sockets.get(key) ?? require('dgram').createSocket(to.includes(':') ? 'udp6' : 'udp4');
  socket.removeAllListeners('message').on('message', end);
  const send = () => socket.send('?', port, to, () => isVain && resolve({ pod: '', received: [] }));
  if (sockets.has(key)) return send();
  sockets.set(key, socket);
  socket.bind(0, from, send);
});
process.on('message', async (questions) => {
  const answers = [];
  for (const question of questions) answers.push(await ask(question));
  process.send(answers);
});
process.on('disconnect', () => process.exit());
process.send('');`;

export async function createServiceNetworks(): Promise<ServiceNetworks> {
  const name = `skein-services-${process.pid}`;
  const [client, machine, pods] = ['client', 'machine', 'pods'].map((each) => `${name}-${each}`);
  const spaces = [client!, machine!, pods!];
  const inside = (space: string): readonly string[] => ['nsenter', `--net=/run/netns/${space}`];
  const programs: ChildProcess[] = [];
  const start = (space: string, script: string, words: readonly string[]): ChildProcess => {
    const [program, ...args] = [...inside(space), process.execPath, '-e', script, ...words];
    const child = spawn(program!, args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
    programs.push(child);
    return child;
  };
  const close = async (): Promise<void> => {
    for (const program of programs) {
      const ended = once(program, 'exit');
      program.disconnect();
      await ended;
    }
    for (const space of spaces) await run('ip', ['netns', 'delete', space]);
  };
  const addresses = (space: string, link: string, all: readonly string[]): string =>
    all
      .map(
        (one) =>
          `ip -n ${space} address add ${one} dev ${link} ${one.includes(':') ? 'nodad' : ''}`,
      )
      .join('\n');
  const own = [2, 3, 4].flatMap((last) => [`10.244.0.${last}`, `fd00:244::${last}`]);
  const forward =
    'echo 1 > /proc/sys/net/ipv4/ip_forward; echo 1 > /proc/sys/net/ipv6/conf/all/forwarding';
  const script = `
    ${spaces.map((space) => `ip netns add ${space}; ip -n ${space} link set lo up`).join('\n')}
    ${inside(machine!).join(' ')} sh -c '${forward}'
    ip -n ${machine} route add local 10.96.0.0/12 dev lo; ip -n ${machine} route add local fd00:96::/112 dev lo
    ip -n ${machine} link add client type veth peer name eth0 netns ${client}
    ip -n ${machine} link add pods type veth peer name eth0 netns ${pods}
    for link in client pods; do ip -n ${machine} link set $link up; done
    for space in ${client} ${pods}; do ip -n $space link set eth0 up; done
    ${addresses(machine!, 'client', ['192.0.2.1/24', '2001:db8::1/64'])}
    ${addresses(machine!, 'pods', ['10.244.0.1/24', 'fd00:244::1/64'])}
    ${addresses(client!, 'eth0', ['192.0.2.2/24', '192.0.2.3/24', '2001:db8::2/64'])}
    ${addresses(
      pods!,
      'eth0',
      own.map((one) => `${one}/${one.includes(':') ? 64 : 24}`),
    )}
    ip -n ${client} route add default via 192.0.2.1; ip -n ${client} route add default via 2001:db8::1
    ip -n ${pods} route add default via 10.244.0.1; ip -n ${pods} route add default via fd00:244::1`;
  try {
    await run('sh', ['-ec', script]);
    const server = start(pods!, SERVE, own);
    const asking = start(client!, ASK, []);
    const program = start(machine!, SERVE, ['::']);
    let listening = 0;
    await Promise.all([
      once(asking, 'message'),
      once(program, 'message'),
      new Promise<void>((resolve) =>
        server.on('message', () => void (++listening === own.length && resolve())),
      ),
    ]);
    return {
      inside: { client: inside(client!), machine: inside(machine!), pods: inside(pods!) },
      ask: async (questions) => {
        const answer = once(asking, 'message');
        asking.send(questions);
        return ((await answer) as [Awaited<ReturnType<ServiceNetworks['ask']>>])[0];
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
