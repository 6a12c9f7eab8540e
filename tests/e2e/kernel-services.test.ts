// Services through nftables rules, with real traffic: from pods, from machines, and while the peer is down.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { promisify } from 'node:util';
import type { Pod, Service } from 'kubernetes-types/core/v1.d.ts';
import { machinesOrSkip } from '../containerd/machine.ts';
import { isReady, untilPods } from './cluster.ts';
import { startMachineZone, type MachineZone } from './machine-zone.ts';
import { eventually } from '../until.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

const run = promisify(execFile);

/** Answers over TCP and UDP with its own name and the client's address. */
const ECHO = `
const { hostname } = require('os');
const say = (from) => hostname() + ' ' + from.replace('::ffff:', '');
require('net').createServer((s) => { s.on('error', () => {}); s.end(say(s.remoteAddress)); }).listen(8080);
const udp = require('dgram').createSocket('udp4');
udp.on('message', (_, from) => udp.send(say(from.address), from.port, from.address));
udp.bind(8080);
process.on('SIGTERM', () => process.exit());`;

/** Sends one request: `PROTOCOL HOST PORT`. Over UDP it resends the request from the same socket. */
const ASK = `
const [protocol, host, port] = process.argv.slice(1);
const end = (text) => { console.log(text); process.exit(); };
setTimeout(() => end('silence'), 4000);
if (protocol === 'tcp') {
  let text = '';
  const socket = require('net').connect({ host, port });
  socket.on('data', (data) => (text += data)).on('end', () => end(text)).on('error', (e) => end(e.code));
} else {
  const socket = require('dgram').createSocket('udp4');
  socket.on('message', (data) => end(String(data)));
  const send = () => socket.send('?', Number(port), host, () => setTimeout(send, 300));
  send();
}`;

const pods = (image: string, name: string, node: string, replicas: number, more = ''): string => `
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name} }
spec:
  replicas: ${replicas}
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name}, kind: echo } }
    spec:
      nodeName: ${node}
      terminationGracePeriodSeconds: 1
      containers:
        - name: echo
          image: ${image}
          command: [node, -e, ${JSON.stringify(ECHO)}]
          ports: [{ containerPort: 8080${more} }]
---`;

const service = (name: string, selector: string, clusterIP: string, more = ''): string => `
apiVersion: v1
kind: Service
metadata: { name: ${name} }
spec:
  clusterIP: ${clusterIP}
  selector: { ${selector} }
  ports:
    - { name: tcp, port: 80, targetPort: 8080 }
    - { name: udp, port: 80, targetPort: 8080, protocol: UDP }
${more}
---`;

describe('Services in the kernel', function () {
  let zone: MachineZone;
  let here: readonly Pod[];
  let range: string;

  const from = async (peer: string, ...words: readonly string[]): Promise<string> => {
    const [program, ...args] = [
      ...zone.machineOf(peer).inside,
      process.execPath,
      '-e',
      ASK,
      ...words,
    ];
    return (await run(program!, args)).stdout.trim();
  };
  const fromPod = async (pod: Pod, ...words: readonly string[]): Promise<string> => {
    const { name } = pod.metadata!;
    const said = await zone.skein('peer-1', ['exec', name!, '--', 'node', '-e', ASK, ...words]);
    return said.out.trim();
  };
  const address = (last: number): string => range.replace(/\d+$/, String(last));
  const apply = async (text: string): Promise<void> => {
    const applied = await zone.skein('peer-1', ['apply', '-f', '-'], text);
    assert.equal(applied.code, 0, applied.err);
  };
  const untilSaid = (ask: () => Promise<string>, what: RegExp): Promise<string> =>
    eventually(ask, (text) => what.test(text));
  const podsOf = async (app: string, count: number): Promise<readonly Pod[]> => {
    const all = await untilPods(zone.at('peer-1'), (found) => {
      const own = found.filter(({ metadata }) => metadata?.labels?.['app'] === app);
      return own.length === count && own.every(isReady);
    });
    return all.filter(({ metadata }) => metadata?.labels?.['app'] === app) as unknown as Pod[];
  };

  before(async function () {
    await machinesOrSkip(this);
    zone = await startMachineZone(2);
    const api = await zone.skein('peer-1', ['get', 'service', 'kubernetes', '-o', 'json']);
    range = (JSON.parse(api.out) as { spec: { clusterIP: string } }).spec.clusterIP;
    const image = zone.machineOf('peer-1').image('node:1');
    const local = '  type: NodePort\n  externalTrafficPolicy: Local';
    const balanced = '  type: LoadBalancer\n  externalTrafficPolicy: Local';
    const { address: machine } = zone.machineOf('peer-2');
    assert.equal((await zone.skein('peer-1', ALLOW_MACHINES)).code, 0);
    await apply(
      [
        pods(image, 'near', 'peer-1', 2),
        pods(image, 'far', 'peer-2', 1, ', hostPort: 9090'),
        service('all', 'kind: echo', address(50)),
        service('near', 'app: near', address(51), '  sessionAffinity: ClientIP'),
        service('far', 'app: far', address(52), `${local}\n  externalIPs: [198.51.100.7]`),
        service('none', 'app: none', address(53), '  externalIPs: [198.51.100.8]'),
        service('close', 'kind: echo', address(54), '  trafficDistribution: PreferSameNode'),
        service('balanced', 'app: far', address(55), balanced),
        // At the address of another Service, and at the port of a peer.
        service(
          'greedy',
          'app: far',
          address(56),
          `  externalIPs: ["${address(51)}", "${machine}"]`,
        ).replaceAll('port: 80,', 'port: 6443,'),
        service('thief', 'app: far', address(57), `  externalIPs: ["${address(51)}"]`),
      ].join('\n'),
    );
    here = await podsOf('near', 2);
    await podsOf('far', 1);
  });
  after(() => zone?.end());

  it('lead pods and machines to pods here, by TCP and UDP, and elsewhere through the peer', async () => {
    const [first] = here;
    for (const protocol of ['tcp', 'udp']) {
      await untilSaid(() => from('peer-1', protocol, address(51), '80'), /^near-/);
      await untilSaid(() => fromPod(first!, protocol, address(51), '80'), /^near-/);
    }
    for (const protocol of ['tcp', 'udp']) {
      await untilSaid(() => fromPod(first!, protocol, address(52), '80'), /^far-/);
    }
    await untilSaid(() => from('peer-1', 'tcp', address(50), '80'), /^far-/);
    await untilSaid(() => from('peer-1', 'tcp', address(50), '80'), /^near-/);
  });

  it('show pods the address of their client, who stays with one pod where that is asked for', async () => {
    const [first, second] = here;
    const { podIP } = first!.status!;
    const answers = new Set<string>();
    for (let i = 0; i < 4; i++) answers.add(await fromPod(first!, 'tcp', address(51), '80'));
    assert.equal(answers.size, 1);
    const [answer = ''] = answers;
    // Hairpin traffic appears to come from the machine; otherwise the replies would bypass the machine.
    if (answer.startsWith(second!.metadata!.name!)) assert.ok(answer.endsWith(` ${podIP}`), answer);
    const { out } = await zone.skein('peer-1', ['get', 'service', 'far', '-o', 'json']);
    const { nodePort } = (JSON.parse(out) as { spec: { ports: { nodePort: number }[] } }).spec
      .ports[0]!;
    const [one, two] = ['peer-1', 'peer-2'].map((name) => zone.machineOf(name).address) as [
      string,
      string,
    ];
    await untilSaid(
      () => from('peer-1', 'tcp', two, String(nodePort)),
      new RegExp(`^far-.* ${one}$`),
    );
    // External clients are served only by pods on the machine that they connect to.
    assert.equal(await from('peer-2', 'tcp', one, String(nodePort)), 'ECONNREFUSED');
    await untilSaid(() => from('peer-1', 'tcp', one, String(nodePort)), /^far-/);
    await untilSaid(() => from('peer-1', 'tcp', two, '9090'), /^far-/);
    // That restriction does not apply to clients inside the cluster.
    await untilSaid(() => fromPod(first!, 'tcp', '198.51.100.7', '80'), /^far-/);
  });

  it('lead to pods of the same machine where that is preferred', async () => {
    for (const [peer, own] of [
      ['peer-1', /^near-/],
      ['peer-2', /^far-/],
    ] as const) {
      // By chance alone, all responses would come from there only once in a hundred times.
      const ask = async (): Promise<readonly string[]> => {
        const answers: string[] = [];
        while (answers.length < 12 && answers.every((one) => own.test(one))) {
          answers.push(await from(peer, 'tcp', address(54), '80'));
        }
        return answers;
      };
      await eventually(ask, (answers) => answers.every((one) => own.test(one)));
    }
  });

  it('tell load balancers which machines have pods', async () => {
    const { out } = await zone.skein('peer-1', ['get', 'service', 'balanced', '-o', 'json']);
    const { healthCheckNodePort: port } = (JSON.parse(out) as Service).spec!;
    for (const [peer, status] of [
      ['peer-1', 503],
      ['peer-2', 200],
    ] as const) {
      const place = await zone.reach(zone.machineOf(peer).address, port!);
      await eventually(
        async () => (await fetch(`http://${place}/`)).status,
        (told) => told === status,
      );
    }
  });

  it('take nothing from other Services and from peers by external addresses', async () => {
    for (let i = 0; i < 4; i++) {
      assert.match(await from('peer-1', 'tcp', address(51), '80'), /^near-/);
    }
    assert.equal((await zone.skein('peer-2', ['get', 'nodes'])).code, 0);
    const { address: machine } = zone.machineOf('peer-2');
    // The port waits for a request, as the API does, and does not greet like one of the pods.
    assert.doesNotMatch(await from('peer-1', 'tcp', machine, '6443'), /^far-/);
  });

  it('get addresses in a range that is added, which all machines lead to', async () => {
    const cidrs = { apiVersion: 'networking.k8s.io/v1', kind: 'ServiceCIDR' };
    await apply(
      JSON.stringify({ ...cidrs, metadata: { name: 'more' }, spec: { cidrs: ['10.112.7.0/24'] } }),
    );
    const added = service('added', 'app: far', '10.112.7.9');
    await eventually(
      () => zone.skein('peer-1', ['apply', '-f', '-'], added),
      ({ code }) => code === 0,
    );
    for (const peer of zone.names) {
      await untilSaid(() => from(peer, 'tcp', '10.112.7.9', '80'), /^far-/);
    }
    const gone = await zone.skein('peer-1', ['delete', 'service/added', 'servicecidr/more']);
    assert.equal(gone.code, 0, gone.err);
  });

  it('refuse connections at once where no pod answers', async () => {
    const [first] = here;
    for (const at of [address(53), '198.51.100.8']) {
      await untilSaid(() => fromPod(first!, 'tcp', at, '80'), /^ECONNREFUSED$/);
    }
    // The machines of this test have no route to the address outside.
    assert.equal(await from('peer-1', 'tcp', address(53), '80'), 'ECONNREFUSED');
  });

  it("are in nobody's way, nor is anybody in theirs", async () => {
    const words = [...zone.machineOf('peer-1').inside, 'busybox', 'nc', '-l', '-p', '80'];
    const other = spawn(words[0]!, words.slice(1), { stdio: 'ignore' });
    try {
      await untilSaid(() => from('peer-1', 'tcp', address(51), '80'), /^near-/);
      await untilSaid(() => from('peer-1', 'tcp', address(52), '80'), /^far-/);
    } finally {
      other.kill();
    }
  });

  it('go on while the peer is gone, and lead a UDP client away from a pod that ends', async () => {
    await zone.kill('peer-1');
    assert.match(await from('peer-1', 'tcp', address(51), '80'), /^near-/);
    assert.match(await from('peer-1', 'udp', address(51), '80'), /^near-/);
    await zone.start('peer-1');
    const inside = zone.machineOf('peer-1').inside;
    const script = `
      const socket = require('dgram').createSocket('udp4');
      socket.on('message', (data) => console.log(String(data)));
      setInterval(() => socket.send('?', 80, '${address(51)}'), 100);`;
    const [program, ...args] = [...inside, process.execPath, '-e', script];
    const client = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    try {
      let last = '';
      client.stdout.setEncoding('utf8').on('data', (text: string) => (last = text.trim()));
      const now = (): Promise<string> => Promise.resolve(last);
      const [served = ''] = (await untilSaid(now, /^near-/)).split(' ');
      const removed = await zone.skein('peer-1', ['delete', 'pod', served]);
      assert.equal(removed.code, 0, removed.err);
      await eventually(now, (text) => text !== '' && !text.startsWith(served));
    } finally {
      client.kill();
    }
  });

  it('leave no rule behind when they are deleted', async () => {
    const removed = [
      'service/all',
      'service/near',
      'service/far',
      'service/none',
      'service/close',
      'service/balanced',
      'service/greedy',
      'service/thief',
      'deployment/near',
      'deployment/far',
    ];
    assert.equal((await zone.skein('peer-1', ['delete', ...removed])).code, 0);
    await untilPods(zone.at('peer-1'), (all) => all.length === 0);
    const [program, ...args] = [
      ...zone.machineOf('peer-2').inside,
      'nft',
      'list',
      'table',
      'ip',
      'skein',
    ];
    const left = await eventually(
      async () => (await run(program, args)).stdout,
      (text) => !/chain (near-|stay-|at-|only-)|set clients-|udp-1/.test(text),
    );
    assert.ok(!left.includes(address(50)) && !left.includes('198.51.100.7'), left);
    const leaving = await zone.skein('peer-2', ['leave']);
    assert.equal(leaving.code, 0, leaving.err);
    await assert.rejects(run(program, args), /No such file or directory/);
  });
});
