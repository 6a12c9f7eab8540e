// No synchronous work of a peer grows with its machine, and no synchronous loop depends on a clock to end.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** Calls that block the event loop for as long as there are files, sockets, mounts or interfaces, or a program runs. */
const GROWING =
  /\b(readdirSync|opendirSync|cpSync|execSync|execFileSync|spawnSync|networkInterfaces)\(|\brmSync\([^;]*recursive|\breadFileSync\([^;]*\/proc\/([^/;]*\/)?((?<!sys\/)net\/|mount)/;

const POD = 'the files of one pod, which Skein writes itself';
const CONFIGURATION = 'a directory of configuration files';
const OWN_PROCESS = 'runs in a process of its own, apart from the peer and from every deadline';
const INTERFACES = 'Node has no asynchronous call; a node has at most one interface for each pod';

/** The files with such a call, and what limits it. Use the asynchronous call unless there is such a limit. */
const LIMITED: Readonly<Record<string, string>> = {
  'actors/node/containers/cri/engine-machine.ts': 'the processors, once',
  'actors/node/containers/cri/engine-network.ts': CONFIGURATION,
  'actors/node/containers/cri/engine-registries.ts': CONFIGURATION,
  'actors/node/containers/cri/fence/fence-files.ts': "the node's single writers",
  'actors/node/containers/cri/fence/pod-processes.ts': 'the cgroups of one pod',
  'actors/node/containers/cri/output/main.ts': OWN_PROCESS,
  'actors/node/containers/cri/output/standby-relay.ts': "the links of the node's containers, once",
  'actors/node/containers/cri/var-log.ts':
    "the links of the node's containers, and one pod's rotated logs",
  'actors/node/containers/keeper/cgroup.ts': 'the cgroups of one pod',
  'actors/node/containers/keeper/confined-spawn.ts': "a test of one file, in one pod's keeper",
  'actors/node/containers/keeper/container-pipes.ts': "mkfifo, in one pod's keeper",
  'actors/node/containers/keeper/instances.ts': POD,
  'actors/node/containers/keeper/main.ts': POD,
  'actors/node/containers/keeper/process-identity.ts': 'ps for one process, only outside Linux',
  'actors/node/containers/keeper/script-terminal.ts': 'the threads of one process',
  'actors/node/containers/node-status/node-capacity.ts': 'the sizes of huge pages; sysctl on macOS',
  'actors/node/containers/process/keeper-launcher.ts': POD,
  'actors/node/containers/process/keeper-socket.ts': POD,
  'actors/node/containers/process/mount-links.ts': POD,
  'actors/node/containers/process/pod-directory.ts': POD,
  'actors/node/global-dns/host-name-server.ts': INTERFACES,
  'actors/node/health/node-machine-survey.ts': CONFIGURATION,
  'actors/node/images/credential-plugins.ts': CONFIGURATION,
  'actors/node/logs/disk-log-archive.ts':
    'the log inbox, which has a budget and is emptied continually',
  'actors/node/logs/worker/compression.ts': OWN_PROCESS,
  'actors/node/logs/worker/retention.ts': OWN_PROCESS,
  'actors/node/logs/worker/segments.ts': 'the log archive, which has a budget',
  'actors/node/metrics/telemetry/peer/process-metrics.ts':
    "the peer's open files, before Linux 6.2",
  'actors/node/routing/networks/lan-address-announcer.ts': INTERFACES,
  'actors/node/routing/networks/machine-networks.ts': INTERFACES,
  'actors/node/routing/nftables/nft-process.ts': 'its own directory, with one file',
  'actors/node/storage/drbd/drbd-devices.ts': "the node's replicated volumes",
  'actors/node/storage/drbd/replica-files.ts': "the node's replicated volumes",
  'actors/node/storage/iscsi/iscsi-sessions.ts': "the node's iSCSI sessions",
  'actors/node/storage/kernel-modules.ts': 'the installed kernels',
  'actors/node/containers/volumes/blocks/change-applier.ts': OWN_PROCESS,
  'actors/node/containers/volumes/blocks/extended-attributes.ts': OWN_PROCESS,
  'actors/node/containers/volumes/blocks/scan-pass.ts': OWN_PROCESS,
  'actors/objects/logs/inbox-space.ts':
    'the log inbox, which has a budget and is emptied continually',
  'actors/objects/logs/rotated-files.ts': POD,
  'actors/peer/host/addresses/machine-network.ts': INTERFACES,
  'actors/peer/host/host-removal.ts': 'the peers of one machine, when Skein is removed',
  'actors/peer/host/adapters/ingress-adapters.ts': INTERFACES,
  'actors/zone/health/receivers/send-notification.ts': INTERFACES,
  'actors/zone/replication/node-lifecycle/tcp-kernel-probe.ts': INTERFACES,
  'mesh/libp2p/libp2p-transport.ts': INTERFACES,
  'runtime/system-trust.ts': CONFIGURATION,
};

/** The files with a synchronous loop that reads a clock, and why more time never makes it run longer. */
const CLOCK_READERS: Readonly<Record<string, string>> = {
  'actors/zone/duties/controller-actor.ts': 'the time is only a timestamp',
  'runtime/immediate-dispatcher.ts': 'it stops early when its time slice is used up',
};

const LOOP =
  /^( *)(?:for \((?:let [^;]*)?;[^\n]*|while \([^\n]*|do \{)(?:(?<=\{)\n(?:\1 .*\n|\n)*\1\}.*|;?)$/gm;
const CLOCK = /\b(monotonicMs|wallMs|sinceBootMs|Date\.now|performance\.now)\(/;

/** Whether a `while` loop, or a `for` loop without a collection, reads a clock and never yields. */
const spinsOnClock = (text: string): boolean =>
  [...text.matchAll(LOOP)].some(([loop]) => CLOCK.test(loop) && !/\b(await|yield)\b/.test(loop));

const sources = ['runtime', 'mesh', 'consensus', 'actors'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts'))
    .map((name) => join(folder, name)),
);
const filesWith = (has: (text: string) => boolean): readonly string[] =>
  sources.filter((file) => has(readFileSync(file, 'utf8'))).sort();

describe('synchronous work', () => {
  it('lists files or runs a program only where something limits that', () => {
    assert.deepEqual(
      filesWith((text) => GROWING.test(text)),
      Object.keys(LIMITED).sort(),
    );
  });

  it('never repeats because of the time that it took', () => {
    assert.ok(spinsOnClock('  for (;;) {\n    if (args.sinceBootMs() > 50) continue;\n  }\n'));
    assert.ok(spinsOnClock('  while (Date.now() < endMs);\n'));
    assert.deepEqual(filesWith(spinsOnClock), Object.keys(CLOCK_READERS));
  });
});
