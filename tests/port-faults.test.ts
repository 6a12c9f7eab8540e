// Injects a fault at each adapter, and checks that only one file, message, request or connection is lost.

import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { connect as connectHttp2, type IncomingHttpHeaders } from 'node:http2';
import { connect, createServer, type AddressInfo, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { Stream } from '@libp2p/interface';
import { podConfigOf } from '../actors/node/containers/cri/sandbox-config.ts';
import { connectKeeper } from '../actors/node/containers/process/keeper-client.ts';
import { markedProcesses } from '../actors/node/containers/keeper/stray-processes.ts';
import { createMachineRecordsFile } from '../actors/node/containers/machine-records-file.ts';
import { openPluginDirectory } from '../actors/node/containers/devices/plugins/plugin-directory.ts';
import { openPluginSocket } from '../actors/node/containers/devices/plugins/plugin-socket.ts';
import { createLocalPodFiles } from '../actors/node/containers/manifest/local-pod-files.ts';
import { createStaticPodDirectory } from '../actors/node/containers/static/static-pod-directory.ts';
import { dial } from '../actors/node/containers/streams/local-pod-streams.ts';
import { userOfPod } from '../actors/node/containers/volumes/disk/pod-directories.ts';
import { surveyMachine } from '../actors/node/health/node-machine-survey.ts';
import { createNodeDnsSockets } from '../actors/node/routing/dns/node-dns-sockets.ts';
import { createShellNetworkLinks } from '../actors/node/routing/pod-network/shell-network-links.ts';
import { openUdpFrameSocket } from '../actors/node/routing/pod-network/udp-frame-socket.ts';
import { openUdpPathProbes } from '../actors/node/routing/pod-network/udp-path-probes.ts';
import { hostDrivers } from '../actors/peer/host/adapters/containers-adapters.ts';
import { hostProbe } from '../actors/peer/host/adapters/probe-adapters.ts';
import { readStoredPeer } from '../actors/peer/host/stored-peer.ts';
import { readPrice, usableListen } from '../actors/peer/host/host-machine.ts';
import { adminPeriod } from '../actors/zone/pki/file-kubeconfig.ts';
import { toDuplex } from '../mesh/libp2p/byte-stream.ts';
import { createSystemClock, ok } from '../runtime/index.ts';
import { createHttpsFixture } from './actors/api/http/https-fixture.ts';
import { containerConfig, podConfig, valueOf } from './actors/node/containers/driver-compliance.ts';
import { makeProcessHarness } from './actors/node/containers/process-driver-harness.ts';
import { adapters } from './adapter-list.ts';
import { somePorts } from './some-ports.ts';
import { until } from './until.ts';
import { createRingLogger } from './runtime/simulator/ring-logger.ts';

const run = promisify(execFile);
const HOST = '127.0.0.1';

type Faults = Readonly<Record<string, (directory: string) => Promise<void>>>;

const untilThere = (holds: () => boolean | Promise<boolean>): Promise<void> =>
  until('another process has acted', holds);

/** The output of a script run in an isolated network namespace. Undefined if none can be created. */
async function printedWithoutNetwork(script: string): Promise<string | undefined> {
  const words = ['-n', process.execPath, '--input-type=module', '-e', script];
  const isPossible = await run('unshare', ['-n', 'true']).then(
    () => true,
    () => false,
  );
  return isPossible ? (await run('unshare', words)).stdout : undefined;
}

const listening = async (server: Server): Promise<number> => {
  server.listen(0, HOST);
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
};

const names: Faults = {
  'a question for which there is no way to the name server has no answer': async () => {
    const adapter = resolve('dist/actors/node/routing/dns/node-dns-sockets.js');
    const printed = await printedWithoutNetwork(`
      const { createNodeDnsSockets } = await import(${JSON.stringify(adapter)});
      const { exchange } = createNodeDnsSockets(53, 60_000);
      const asked = [true, false].map((way) => exchange('${HOST}', Buffer.alloc(12), way, () => true));
      console.log(JSON.stringify(await Promise.all(asked)));`);
    if (printed !== undefined) assert.equal(printed, '[null,null]\n');
  },
  'a question that cannot be answered keeps none from the next': async () => {
    const [port] = await somePorts(1);
    const sockets = createNodeDnsSockets(port, 60_000);
    const open = valueOf(
      await sockets.listen(HOST, (question) =>
        question[0] === 0 ? Promise.reject(new Error('a fault')) : Promise.resolve(question),
      ),
    );
    // Nobody waits for this one.
    await createNodeDnsSockets(port, 1).exchange(HOST, Buffer.of(0), true, () => true);
    const next = await sockets.exchange(HOST, Buffer.of(1), true, () => true);
    assert.deepEqual(next, Buffer.of(1));
    open.close();
  },
};

const pods: Faults = {
  'a damaged record ends its pod, which starts anew, and no other': async () => {
    const harness = await makeProcessHarness();
    const [broken, whole] = [podConfig(), podConfig()];
    const start = async (pod: typeof broken): Promise<void> => {
      valueOf(await harness.driver().runPod(pod));
      const config = containerConfig(pod, ['sleep', '1000']);
      const id = valueOf(await harness.driver().createContainer(config));
      valueOf(await harness.driver().startContainer(id));
    };
    await start(broken);
    await start(whole);
    writeFileSync(join(harness.podPath(broken.uid), 'pod.json'), '');
    await harness.crashPeer();
    const left = valueOf(await harness.driver().pods()).map(({ config }) => config.uid);
    assert.deepEqual(left, [whole.uid]);
    await untilThere(async () => (await markedProcesses(`${broken.uid}/`)).length === 0);
    assert.equal(valueOf(await harness.driver().containers(whole.uid))[0]?.state, 'running');
    await start(broken);
    await harness.close();
  },
  'a keeper that speaks another language loses its connection': async (directory) => {
    const keeper = createServer((socket) => socket.resume().write('what?\n'));
    keeper.listen(join(directory, 'keeper.sock'));
    await once(keeper, 'listening');
    const lost = new Promise<void>((told) => {
      void connectKeeper(directory, { changed: () => undefined, lost: told });
    });
    await lost;
    keeper.close();
  },
  'words that no program can be given are refused': async () => {
    const harness = await makeProcessHarness();
    const pod = podConfig();
    valueOf(await harness.driver().runPod(pod));
    const id = valueOf(
      await harness.driver().createContainer(containerConfig(pod, ['sleep', '1000'])),
    );
    valueOf(await harness.driver().startContainer(id));
    const options = { container: '', command: ['echo', 'a\0b'], stdin: false, tty: false };
    const refused = await harness.driver().exec(id, options);
    assert.ok(!refused.ok && refused.error.code === 'invalid');
    await harness.close();
  },
};

const keepers: Faults = {
  'an exit that the disk does not take is told, and written later': async () => {
    const harness = await makeProcessHarness();
    const pod = podConfig();
    valueOf(await harness.driver().runPod(pod));
    const ends = containerConfig(pod, ['sh', '-c', 'read line; exit 7'], { stdin: true });
    const [first, second] = [ends, containerConfig(pod, ['sleep', '1000'], { name: 'other' })];
    const id = valueOf(await harness.driver().createContainer(first));
    const other = valueOf(await harness.driver().createContainer(second));
    for (const one of [id, other]) valueOf(await harness.driver().startContainer(one));
    const record = join(harness.podPath(pod.uid), 'instances', 'main_0', 'exit.json');
    mkdirSync(join(record, 'in-its-place'), { recursive: true });
    valueOf(await harness.driver().stopContainer(id, 0));
    const stateOf = async (which: string) =>
      valueOf(await harness.driver().containers()).find((one) => one.id === which)?.state;
    assert.deepEqual([await stateOf(id), await stateOf(other)], ['exited', 'running']);
    rmSync(record, { recursive: true });
    await untilThere(() => existsSync(record));
    await harness.close();
  },
  'an error that nobody caught is told and ends nothing, a broken invariant ends the process':
    async () => {
      const [strays, runtime] = [
        'actors/node/containers/keeper/stray-errors',
        'runtime/errors',
      ].map((name) => JSON.stringify(resolve(`dist/${name}.js`)));
      const script = `
        import { logUncaughtErrors } from ${strays};
        import { assert } from ${runtime};
        logUncaughtErrors(({ message }) => console.log(message));
        setTimeout(() => { throw new Error('thrown'); });
        setTimeout(() => Promise.reject(new Error('rejected')), 1);
        setTimeout(() => assert(false, 'one and one is two'), 20);
        setTimeout(() => console.log('went on'), 60_000);`;
      const ended = run(process.execPath, ['--input-type=module', '-e', script]);
      await assert.rejects(ended, {
        code: 1,
        stdout: 'thrown\nrejected\ninvariant broken: one and one is two\n',
      });
    },
};

const engine: Faults = {
  'a damaged deadline keeps no other pod from its own': async (directory) => {
    const fenced = { untilMs: 0, containerIds: ['nobody'], sandboxIds: [], isStarting: false };
    writeFileSync(join(directory, 'a.json'), '{');
    writeFileSync(join(directory, 'b.json'), JSON.stringify(fenced));
    const program = resolve('dist/program/fence.js');
    const fence = spawn(process.execPath, [program], { cwd: directory, stdio: 'ignore' });
    await untilThere(() => existsSync(join(directory, 'b.fired')));
    for (const name of ['a.json', 'b.json']) rmSync(join(directory, name));
    // With nothing left to guard, the fence process exits by itself and disables what would start another.
    await once(fence, 'exit');
  },
  'a sandbox whose annotation is damaged is none of ours': async () => {
    assert.equal(podConfigOf({ 'skein.dev/pod-config': '{' }), undefined);
  },
};

const files: Faults = {
  'a manifest that cannot be read keeps none from being read': async (directory) => {
    mkdirSync(join(directory, 'a.yaml'));
    writeFileSync(join(directory, 'b.yaml'), 'kind: Pod');
    const [first, second] = valueOf(await createStaticPodDirectory(directory).read());
    assert.ok(first !== undefined && 'why' in first && first.name === 'a.yaml');
    assert.deepEqual(second, { name: 'b.yaml', text: Buffer.from('kind: Pod') });
  },
  "half a record of a pod's user counts as none": async (directory) => {
    mkdirSync(join(directory, 'uid'));
    writeFileSync(join(directory, 'uid', '.user'), '{"uid":');
    assert.deepEqual(await userOfPod(directory, 'uid'), { uid: -1, gid: -1 });
  },
  "a damaged certificate of the administrator's is renewed": async (directory) => {
    const path = join(directory, 'kubeconfig');
    writeFileSync(`${path}.client.json`, '');
    assert.ok(adminPeriod({ path, name: 'a' }, 'node', '').notAfterMs < Date.now());
  },
  'a damaged result of a probe counts as none': async (directory) => {
    const path = join(directory, 'probe.json');
    writeFileSync(path, '{"node":');
    assert.equal(await hostProbe(path).load(), undefined);
  },
  'a damaged membership is named, and does not pass for a new peer': async (directory) => {
    writeFileSync(join(directory, 'membership.json'), '');
    await assert.rejects(readStoredPeer(directory), /membership\.json are damaged/);
  },
  'a damaged choice of drivers is named, with what to do': async (directory) => {
    const paths = { pods: directory, engine: directory, drivers: join(directory, 'drivers.json') };
    writeFileSync(paths.drivers, '');
    const asked = { drivers: undefined, log: createRingLogger(createSystemClock()) };
    const place = { peer: 'p', address: () => HOST, paths };
    await assert.rejects(
      hostDrivers(asked as never, place),
      /drivers\.json cannot be read.*--driver/,
    );
  },
};

const machine: Faults = {
  'what a machine does not tell is left out': async (directory) => {
    const survey = await surveyMachine('process', {
      directory: join(directory, 'none'),
      sockets: [],
      ports: [],
      memoryBytes: 1,
    });
    assert.equal(survey.syncMs, undefined);
    assert.deepEqual(survey.engines, ['process']);
  },
  'a price that is none is named, with what to do': async (directory) => {
    const path = join(directory, 'price');
    assert.equal((await readPrice(path)).ok, false);
    writeFileSync(path, 'cheap\n');
    const read = await readPrice(path);
    assert.match(read.ok ? '' : read.error.message, /begins with "cheap": write an amount/);
    writeFileSync(path, '0.12\n');
    assert.deepEqual(await readPrice(path), ok('0.12'));
  },
  'a port that is taken is named, with what to do': async () => {
    const server = createServer();
    const port = await listening(server);
    const refused = usableListen({ host: HOST, port }, '--api-listen');
    await assert.rejects(refused, new RegExp(`${HOST}:${port}.*--api-listen`));
    server.close();
  },
  'a file that a pod cannot have is refused': async (directory) => {
    writeFileSync(join(directory, 'uid'), '');
    const podFiles = createLocalPodFiles(directory);
    assert.equal((await podFiles.write('uid', 'hosts', '', false)).ok, false);
    assert.equal((await podFiles.write('other', 'hosts', '', false)).ok, true);
  },
};

const devices: Faults = {
  'a damaged record of prepared devices is put aside and told, and keeps no pod from going': async (
    directory,
  ) => {
    const log = createRingLogger(createSystemClock(), 10);
    const path = join(directory, 'claims.json');
    for (const damaged of ['', '{"version"', 'null', '{"version": 1}']) {
      writeFileSync(path, damaged);
      const records = createMachineRecordsFile(path, 'claims', log);
      assert.deepEqual(valueOf(await records.read()), []);
      assert.ok(existsSync(`${path}.damaged`));
      assert.ok((await records.write([])).ok);
    }
    assert.equal(log.lines().length, 4);
    writeFileSync(path, '{"version": 2, "claims": []}');
    const newer = await createMachineRecordsFile(path, 'claims', log).read();
    assert.match(newer.ok ? '' : newer.error.message, /claims\.json has format version 2/);
  },
  'a driver that is not there, or hangs up, is named and keeps nobody waiting': async (
    directory,
  ) => {
    const log = createRingLogger(createSystemClock(), 10);
    const path = join(directory, 'gpu.sock');
    const socket = openPluginSocket(path);
    const call = () => socket.call('/pluginregistration.Registration/GetInfo', {});
    const refused = await call();
    assert.match(refused.ok ? '' : refused.error.message, /gpu\.sock does not answer/);
    const rude = createServer((connection) => connection.destroy()).listen(path);
    await once(rude, 'listening');
    assert.equal((await call()).ok, false);
    const found = openPluginDirectory(directory, createSystemClock(), log);
    await once(rude, 'connection');
    assert.equal(found.find('gpu.example.com'), undefined);
    found.close();
    socket.close();
    rude.close();
  },
};

const connections: Faults = {
  'a connection that breaks before its taker listens is only closed': async () => {
    const server = createServer((socket) => socket.resetAndDestroy());
    const port = await listening(server);
    const dialled = await dial(HOST, port);
    if (dialled.ok && !dialled.value.closed) await once(dialled.value.resume(), 'close');
    server.close();
  },
  'a stream of the mesh that breaks before its taker listens is only closed': async () => {
    const gone = Promise.reject(new Error('the link broke'));
    gone.catch(() => undefined);
    const stream = {
      status: 'reset',
      sink: () => gone,
      abort: () => undefined,
    } as unknown as Stream;
    const source = { next: () => gone } as unknown as AsyncIterator<never>;
    const duplex = toDuplex(stream, source, { moved: () => undefined });
    await new Promise<void>((closed) => duplex.once('close', closed));
  },
  'an answer of a pod that HTTP/2 has no words for costs its request': async () => {
    const https = await createHttpsFixture();
    const pod = { nodeName: 'n1', containers: [{ name: 'c', image: 'x' }] };
    const path = '/api/v1/namespaces/default/pods';
    await https.fixture.json('POST', path, { metadata: { name: 'p' }, spec: pod });
    const backend = createHttpServer((_, answer) =>
      answer.writeHead(200, ['Content-Type', 'a/b', 'Content-Type', 'c/d']).end(),
    );
    const port = await listening(backend);
    https.streams.dial = () => ok(connect(port, HOST));
    const { key, certificate: cert } = https.admin;
    const ca = https.authority.certificate;
    const session = connectHttp2(`https://${HOST}:${https.server.port}`, { ca, key, cert });
    for (const [asked, status] of [
      [`${path}/p:80/proxy/`, 503],
      [`${path}/p`, 200],
    ] as const) {
      const stream = session.request({ ':path': asked });
      const [headers] = (await once(stream, 'response')) as [IncomingHttpHeaders];
      assert.equal(headers[':status'], status);
      stream.resume();
    }
    session.destroy();
    backend.close();
    await https.server.close(0);
  },
};

const iscsi = 'actors/node/storage/iscsi/iscsi-volumes.test.ts';
const links: Faults = {
  'a route that the kernel refuses is told, and those after it are made': async () => {
    const refused = createShellNetworkLinks(['sh']);
    const said = await refused.run(['false nonsense', 'echo no such link']);
    assert.equal(said.ok ? '' : said.error.message, 'no such link');
    assert.deepEqual(await refused.run(['true']), ok(undefined));
    refused.close();
  },
  'a shell that ends is started anew': async () => {
    const shell = createShellNetworkLinks(['sh']);
    const ended = await shell.ask('kill $$');
    assert.match(ended.ok ? '' : ended.error.message, /has exited/);
    assert.deepEqual(await shell.ask('echo again'), ok('again\n'));
    shell.close();
  },
  'frames and packets that find nobody are lost without harm': async () => {
    const [port = 0] = await somePorts(1);
    const probes = valueOf(await openUdpPathProbes(HOST, port, () => true));
    const opened = openFiles();
    const late = await openUdpPathProbes(HOST, port, () => true);
    assert.match(
      late.ok ? '' : late.error.message,
      /cannot listen for path probes at 127\.0\.0\.1:/,
    );
    assert.equal(openFiles(), opened, 'what is tried again and again keeps no socket');
    assert.equal(await probes.ask('127.0.0.2', 100, 20), false);
    assert.equal(await probes.ask(HOST, 100, 5_000), true);
    probes.close();
    const taken = await openUdpFrameSocket(() => undefined);
    if (!taken.ok) return;
    const second = await openUdpFrameSocket(() => undefined);
    assert.match(
      second.ok ? '' : second.error.message,
      /cannot listen for VXLAN frames at 127\.0\.0\.1:747/,
    );
    taken.value.deliver(Buffer.alloc(100));
    taken.value.close();
  },
};

/** The number of files that this process has open, where the kernel reports it. */
function openFiles(): number {
  return existsSync('/proc/self/fd') ? readdirSync('/proc/self/fd').length : 0;
}

/** The faults tested for each adapter; otherwise the test that covers it, or the reason why there are none. */
const faults: Readonly<Record<string, Faults | string>> = {
  'runtime/abort-within.ts': 'nothing of the outside fails here',
  'runtime/immediate-dispatcher.ts': 'runtime/adapters.test.ts',
  'runtime/immediate-macrotask.ts': 'nothing of the outside fails here',
  'runtime/package-files.ts': 'nothing of the outside fails here',
  'runtime/system-clock.ts': 'nothing of the outside fails here',
  'runtime/system-random.ts': 'nothing of the outside fails here',
  'runtime/atomic-file.ts': 'runtime/shared-adapters.test.ts',
  'runtime/http-client.ts': 'runtime/shared-adapters.test.ts',
  'runtime/external-http.ts': 'runtime/external-http.test.ts',
  'runtime/system-trust.ts': 'runtime/external-http.test.ts',
  'runtime/run-program.ts': 'runtime/shared-adapters.test.ts',
  'mesh/datagram/datagram-cipher.ts': 'mesh/datagram/sealed-datagram.test.ts',
  'mesh/datagram/udp-datagram-socket.ts': 'mesh/datagram/udp.test.ts',
  'mesh/dedicated/dedicated-socket.ts': 'mesh/libp2p/dedicated.test.ts',
  'mesh/dedicated/tls-channel.ts': 'mesh/libp2p/dedicated.test.ts',
  'mesh/identity/ed25519-signer.ts': 'mesh/identity/identity.test.ts',
  'mesh/links/file-address-book.ts': 'mesh/identity/identity.test.ts',
  'mesh/identity/file-identity.ts': 'mesh/identity/identity.test.ts',
  'mesh/identity/private-file.ts': 'mesh/identity/identity.test.ts',
  'mesh/identity/sealed-box.ts': 'mesh/identity/identity.test.ts',
  'mesh/identity/token-generator.ts': 'nothing of the outside fails here',
  'mesh/libp2p/': connections,
  'consensus/log/node-directory-lock.ts': 'consensus/log/node-disk.test.ts',
  'consensus/log/node-disk.ts': 'consensus/log/node-disk.test.ts',
  'actors/zone/pki/file-credentials.ts': 'actors/zone/pki/file-credentials.test.ts',
  'actors/zone/pki/file-kubeconfig.ts': files,
  'actors/zone/pki/x509-authority.ts': 'actors/zone/pki/x509-authority.test.ts',
  'actors/objects/store/sealing/secret-cipher.ts': 'actors/objects/store/sealing-store.test.ts',
  'actors/objects/pki/x509-library.ts': 'nothing of the outside fails here',
  'actors/zone/backup/backup-cipher.ts': 'actors/zone/backup/backup-file.test.ts',
  'actors/zone/backup/destinations/': 'actors/zone/backup/destinations.test.ts',
  'actors/api/audit/sinks/': 'actors/api/audit/audit-sinks.test.ts',
  'actors/objects/routing/services/service-client.ts':
    'actors/objects/routing/services/service-client.test.ts',
  'actors/admission/webhooks/url-client.ts': 'actors/admission/webhook-server.test.ts',
  'actors/api/http/': connections,
  'actors/node/containers/keeper/': keepers,
  'actors/node/containers/machine-records-file.ts': devices,
  'actors/node/containers/devices/extended/plugin-connection.ts':
    'actors/node/containers/devices/plugin-devices.test.ts',
  'actors/node/containers/devices/extended/registration-server.ts':
    'actors/node/containers/devices/plugin-devices.test.ts',
  'actors/node/containers/devices/plugins/plugin-registry.ts': devices,
  'actors/node/containers/devices/plugins/plugin-socket.ts': devices,
  'actors/node/storage/iscsi/iscsi-records.ts': iscsi,
  'actors/node/storage/iscsi/iscsi-sessions.ts': iscsi,
  'actors/node/storage/iscsi/node-iscsi-disks.ts': iscsi,
  'actors/node/storage/kernel-modules.ts': 'it only reads the name of the system for a message',
  'actors/node/storage/moves/rsync-copier.ts': 'actors/node/storage/moves/rsync-copier.test.ts',
  'actors/node/upgrade/system-maintenance.ts': 'acceptance/machines.long.test.ts',
  'actors/node/storage/csi/csi-socket.ts': 'actors/node/storage/csi/driver-volumes.test.ts',
  'actors/node/storage/csi/shared-directories.ts': 'actors/node/storage/csi/driver-volumes.test.ts',
  'actors/node/containers/process/': pods,
  'actors/objects/logs/inbox-space.ts': 'actors/node/logs/archive.test.ts',
  'actors/objects/logs/log-inbox.ts': 'actors/node/logs/archive.test.ts',
  'actors/objects/logs/rotated-files.ts': 'actors/node/containers/log-reader.test.ts',
  'actors/node/logs/worker/': 'actors/node/logs/archive.test.ts',
  'actors/node/logs/log-workers.ts': 'actors/node/logs/log-programs.test.ts',
  'actors/node/logs/replicas/disk/': 'actors/node/logs/replicas/replicas-on-disk.test.ts',
  'actors/node/logs/exports/loki-target.ts': 'actors/node/logs/exports/loki.test.ts',
  'actors/node/logs/disk-log-archive.ts': 'actors/node/logs/log-programs.test.ts',
  'actors/node/containers/volumes/disk/': files,
  'actors/node/containers/volumes/blocks/': 'actors/node/containers/volumes/change-streams.test.ts',
  'actors/node/containers/static/static-pod-directory.ts': files,
  'actors/node/containers/cri/': engine,
  'actors/node/containers/pod/grpc-health.ts': 'actors/node/containers/node-prober.test.ts',
  'actors/node/containers/pod/http-probe.ts': 'actors/node/containers/node-prober.test.ts',
  'actors/node/containers/manifest/local-pod-files.ts': machine,
  'actors/node/containers/streams/local-pod-streams.ts': connections,
  'actors/node/containers/streams/log-reader.ts': 'actors/node/containers/log-reader.test.ts',
  'actors/objects/containers/processes/':
    'actors/objects/containers/processes/peer-protection.test.ts',
  'actors/node/containers/node-status/memory-cgroups.ts':
    'actors/node/containers/memory-reservation.test.ts',
  'actors/node/containers/node-status/node-capacity.ts': 'nothing of the outside fails here',
  'actors/node/containers/node-status/node-machine-state.ts':
    'who asks is an actor that asks again',
  'actors/node/containers/pod/node-prober.ts': 'actors/node/containers/node-prober.test.ts',
  'actors/node/health/node-machine-survey.ts': machine,
  'actors/node/metrics/telemetry/peer/process-metrics.ts': 'nothing of the outside fails here',
  'actors/node/metrics/telemetry/exporters/measure-machine.ts': 'nothing of the outside fails here',
  'actors/node/metrics/scrape/http-scrape.ts': 'actors/node/metrics/scrape/http-scrape.test.ts',
  'actors/node/containers/streams/dial-datagrams.ts':
    'actors/node/routing/udp-proxy-listener.test.ts',
  'actors/node/routing/udp-proxy-listener.ts': 'actors/node/routing/udp-proxy-listener.test.ts',
  'actors/node/routing/tcp-proxy-listener.ts': 'actors/node/routing/routing.test.ts',
  'actors/node/routing/ip-service-range.ts': 'actors/node/routing/ip-service-range.test.ts',
  'actors/node/routing/networks/machine-networks.ts': 'nothing of the outside fails here',
  'actors/node/routing/nftables/nftables-support.ts': 'e2e/kernel-services.test.ts',
  'actors/node/routing/networks/lan-address-announcer.ts':
    'actors/node/routing/networks/lan-address-announcer.test.ts',
  'actors/node/routing/nftables/nft-process.ts': 'actors/node/routing/nftables/nft-process.test.ts',
  'actors/node/routing/dns/node-dns-sockets.ts': names,
  'actors/node/ingress/haproxy/': 'actors/node/ingress/haproxy.test.ts',
  'actors/node/routing/pod-network/shell-network-links.ts': links,
  'actors/node/routing/pod-network/udp-frame-socket.ts': links,
  'actors/node/routing/pod-network/udp-path-probes.ts': links,
  'actors/node/images/disk-blob-files.ts': 'actors/node/images/image-adapters.test.ts',
  'actors/node/images/disk-loaded-blobs.ts': 'cli/images-load.test.ts',
  'actors/node/images/credential-plugins.ts': 'actors/node/images/credential-plugins.test.ts',
  'actors/node/images/registry-session.ts': 'actors/node/images/image-adapters.test.ts',
  'actors/node/images/https-registries.ts': 'actors/node/images/image-adapters.test.ts',
  'actors/node/images/loopback-image-server.ts': 'actors/node/images/image-adapters.test.ts',
  'actors/node/containers/volumes/node-pod-keys.ts': 'nothing of the outside fails here',
  'actors/node/storage/drbd/replica-files.ts': 'actors/node/storage/drbd/drbd-programs.test.ts',
  'actors/node/storage/drbd/drbd-requirements.ts': 'actors/node/storage/drbd/drbd-devices.test.ts',
  'actors/node/storage/drbd/drbd-devices.ts': 'actors/node/storage/drbd/drbd-devices.test.ts',
  'actors/node/storage/btrfs/': 'actors/node/storage/btrfs/btrfs-store.test.ts',
  'actors/node/global-dns/host-name-server.ts': 'actors/node/global-dns/host-name-server.test.ts',
  'actors/node/global-dns/main.ts': 'actors/node/global-dns/host-name-server.test.ts',
  'actors/peer/host/crash-record.ts': 'actors/peer/host/crash-record.test.ts',
  'actors/peer/host/adapters/containers-adapters.ts': files,
  'actors/peer/host/watchdog/main.ts': 'actors/peer/host/watchdog/watchdog.test.ts',
  'actors/peer/host/watchdog/watchdog.ts': 'actors/peer/host/watchdog/watchdog.test.ts',
  'runtime/process-list.ts': 'actors/node/containers/keeper.test.ts',
  'runtime/heap-growth.ts': 'nothing of the outside fails here',
  'actors/peer/host/adapters/logs-adapters.ts': 'nothing of the outside fails here',
  'actors/peer/host/host-machine.ts': machine,
  'actors/peer/host/addresses/address-tracker.ts':
    'actors/peer/host/addresses/address-tracker.test.ts',
  'actors/peer/host/addresses/machine-network.ts':
    'actors/peer/host/addresses/address-tracker.test.ts',
  'cli/client/peer-servers.ts': 'nothing of the outside fails here',
  'actors/peer/host/data-check.ts': 'actors/peer/data-directory.test.ts',
  'actors/peer/host/adapters/metrics-adapters.ts': 'nothing of the outside fails here',
  'actors/peer/host/adapters/probe-adapters.ts': files,
  'actors/peer/host/adapters/ingress-adapters.ts': 'nothing of the outside fails here',
  'actors/peer/host/host-removal.ts': 'acceptance/install.test.ts',
  'actors/peer/host/restore/restore.ts': 'e2e/backup.test.ts',
  'actors/peer/host/adapters/storage-adapters.ts': 'nothing of the outside fails here',
  'actors/peer/host/stored-peer.ts': files,
  'actors/peer/host/system-shutdown.ts': 'actors/peer/host/system-shutdown.test.ts',
  'actors/zone/replication/node-lifecycle/tcp-kernel-probe.ts':
    'actors/zone/replication/kernel-probe.test.ts',
  'actors/zone/health/receivers/send-notification.ts':
    'actors/zone/health/receivers/send-notification.test.ts',
  'actors/zone/health/proxy-request.ts': 'actors/zone/health/proxy-request.test.ts',
  'actors/api/users/oidc/https-provider.ts': 'actors/api/users/oidc/https-provider.test.ts',
  'actors/zone/ingress/acme/acme-session.ts': 'actors/zone/ingress/acme/https-acme-client.test.ts',
  'actors/zone/ingress/acme/https-acme-client.ts':
    'actors/zone/ingress/acme/https-acme-client.test.ts',
};

describe('a fault at an adapter', () => {
  let directory: string;
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'skein-fault-'))));
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  it('is tried at each of them', () => {
    assert.deepEqual(Object.keys(faults).sort(), [...adapters].sort());
    const elsewhere = Object.values(faults).filter((one) => typeof one === 'string');
    const tests = elsewhere.filter((one) => one.endsWith('.test.ts'));
    assert.deepEqual(
      tests.filter((name) => !existsSync(join('tests', name))),
      [],
    );
  });

  for (const group of new Set(Object.values(faults))) {
    if (typeof group === 'string') continue;
    for (const [behaviour, prove] of Object.entries(group)) it(behaviour, () => prove(directory));
  }
});
