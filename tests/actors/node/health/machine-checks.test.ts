// What the doctor makes of machines, and what it finds of this one.

import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ENGINE_UNAVAILABLE_TAINT } from '../../../../actors/node/containers/node-status/node-report.ts';
import { diagnose } from '../../../../actors/node/health/diagnosis.ts';
import type { Examination } from '../../../../actors/node/health/examination.ts';
import { machineSchema } from '../../../../actors/node/health/machine-survey.ts';
import type { MachineSurvey } from '../../../../actors/node/health/machine-survey.ts';
import { surveyMachine } from '../../../../actors/node/health/node-machine-survey.ts';
import type { SurveyOptions } from '../../../../actors/node/health/node-machine-survey.ts';
import { surveyNode } from '../../../../actors/peer/health/node-survey.ts';
import type { NodeParts } from '../../../../actors/resources/peer-parts.ts';
import { viewOf } from '../../objects/view-of.ts';

const socket = '/run/containerd/containerd.sock';

/** A machine that can run containers. */
const good: MachineSurvey = {
  engines: ['cri', 'process'],
  sockets: [{ path: socket, answers: true }],
  networks: { directory: '/etc/cni/net.d', configurations: 1, programs: '/opt/cni/bin' },
  controllers: ['cpuset', 'cpu', 'io', 'memory', 'pids'],
  forwards: true,
  outgoingPorts: [32_768, 60_999],
  syncMs: 1,
  openFiles: { used: 100, most: 1_048_576 },
};

const findings = (
  machine: MachineSurvey,
  waiting: Examination['waiting'] = [],
): readonly string[] => {
  const peer = {
    peer: 'a',
    name: 'p1',
    version: '1',
    wallMs: 0,
    addresses: [],
    direct: 0,
    relayed: 0,
    crooked: [],
    omitted: 0,
    datagrams: 0,
    noDatagrams: [],
    aheadMs: 0,
    inexactMs: 0,
    machine,
  };
  const examination = { peers: [peer], silent: [], dead: [], nameOf: () => 'p1', waiting };
  return diagnose(examination).findings.map(({ severity, sentence, remedy }) => {
    ok(remedy !== undefined, `${sentence}: says what to do`);
    return `${severity}: ${sentence}`;
  });
};

const place = (directory: string): SurveyOptions => ({
  directory,
  sockets: [],
  ports: [],
  memoryBytes: 1 << 30,
});

describe('a diagnosis of machines', () => {
  it('has no findings for a healthy machine, a witness, and one without a survey', () => {
    deepEqual(findings(good), []);
    deepEqual(
      findings({ ...good, engines: [], sockets: [], controllers: [], forwards: false }),
      [],
    );
    deepEqual(findings({ engines: [], sockets: [] }), []);
  });

  it('says why pods reach no Services', () => {
    deepEqual(findings({ ...good, serviceRange: 'this peer is not root' }), [
      'fault: pods of p1 cannot reach Services by cluster IP or by name: this peer is not root',
    ]);
    deepEqual(findings({ ...good, podRange: '10.244.3.0/24 (eth1) is a part of 10.244.0.0/16' }), [
      'fault: p1 does not reach all pods of other machines: 10.244.3.0/24 (eth1) is a part of 10.244.0.0/16',
    ]);
  });

  it('names an engine that does not answer, and one that is unused', () => {
    deepEqual(findings({ ...good, sockets: [{ path: socket, answers: false }] }), [
      `fault: the container engine of p1 does not answer at ${socket}: its pods cannot be started or stopped`,
    ]);
    match(findings({ ...good, sockets: [] })[0]!, /^fault: p1 finds no container engine socket/);
    match(findings({ ...good, engines: ['process'] })[0]!, /^note: p1 runs pods as processes/);
  });

  it('names a hung engine, which accepts connections but has its Node tainted', async () => {
    const spec = { taints: [{ key: ENGINE_UNAVAILABLE_TAINT, effect: 'NoSchedule' }] };
    const view = viewOf([{ kind: 'Node', object: { metadata: { name: 'p1' }, spec } }]);
    const survey = await surveyNode('p1', view, {} as NodeParts);
    deepEqual(findings(machineSchema.parse({ ...good, ...survey })), [
      `fault: the container engine of p1 does not answer at ${socket}: its pods cannot be started or stopped`,
    ]);
  });

  it('names a machine whose engine runs pods of an unknown peer', () => {
    deepEqual(findings({ ...good, podOwners: ['a'] }), []);
    match(
      findings({ ...good, podOwners: ['a', 'b'] })[0]!,
      /^note: .* p1 also runs pods of another peer/,
    );
  });

  it('does not call a service healthy that runs processes for want of an engine', () => {
    const without = (isService: boolean): readonly string[] =>
      findings({ engines: ['process'], sockets: [], noEngine: { why: 'none runs', isService } });
    const sentence = 'p1 cannot run images, because it has no container engine: none runs';
    deepEqual([...without(true), ...without(false)], [`fault: ${sentence}`, `note: ${sentence}`]);
  });

  it('names everything that keeps pods from getting a network', () => {
    const networks = { directory: '/etc/cni/net.d', configurations: 0 };
    const lone = { ...good, networks, forwards: false, podNetwork: 'this node has no range' };
    deepEqual(findings(lone), [
      'fault: pods of p1 wait for a network: this node has no range',
      'fault: p1 has no CNI plugins: pods get no address',
    ]);
    deepEqual(findings({ ...good, forwards: false }), [
      'fault: the kernel of p1 does not forward packets: its pods cannot reach other machines',
    ]);
    deepEqual(findings({ ...lone, engines: ['process'], sockets: [] }), []);
  });

  it('names missing cgroups, conflicting ports, slow disks and low open file limits', () => {
    deepEqual(
      [
        { ...good, controllers: ['cpu', 'pids'] },
        { ...good, outgoingPorts: [1_024, 65_535] as [number, number] },
        { ...good, syncMs: 40 },
        { ...good, syncMs: 400 },
        { ...good, openFiles: { used: 100, most: 1_024 } },
        { ...good, openFiles: { used: 900, most: 1_024 } },
      ].flatMap((machine) => findings(machine)),
      [
        'fault: p1 has no cgroup controllers for memory: pod limits are not enforced there',
        'note: p1 uses ports 1024 to 65535 for outgoing connections, and 30000 to 32767 are node ports of Services',
        'note: the disk of p1 takes 40 ms to sync a small write',
        'fault: the disk of p1 takes 400 ms to sync a small write',
        'note: p1 has 100 open files and connections, and its limit is 1024',
        'fault: p1 has 900 open files and connections, and its limit is 1024',
      ],
    );
  });

  it('names a full conntrack table, and host-wide kernel parameters that harm pods', () => {
    const usual = {
      'vm.panic_on_oom': 0,
      'vm.overcommit_memory': 0,
      'kernel.keys.root_maxkeys': 1_000_000,
    };
    deepEqual(findings({ ...good, sysctls: usual, conntrack: { used: 6_000, most: 8_192 } }), []);
    const sysctls = {
      'vm.panic_on_oom': 2,
      'vm.overcommit_memory': 2,
      'kernel.keys.root_maxkeys': 200,
    };
    deepEqual(
      findings({ ...good, sysctls, conntrack: { used: 8_000, most: 8_192 } }).map((text) =>
        text.split(/[:,] /, 2).join(': '),
      ),
      [
        'fault: the kernel of p1 tracks 8000 connections',
        'note: p1 has vm.panic_on_oom=2',
        'note: p1 has vm.overcommit_memory=2',
        'note: p1 has kernel.keys.root_maxkeys=200',
      ],
    );
  });

  it('names small machines, unsynchronised clocks, closed ports and kernels without overlayfs', () => {
    const lacking = {
      memoryBytes: 256 << 20,
      freeBytes: 1 << 30,
      isTimeSet: false,
      hasOverlay: false,
      closedPorts: [7460, 6443],
    };
    deepEqual(findings({ ...good, ...lacking }), [
      'note: the clock of p1 is not synchronised by a time service',
      'note: the firewall of p1 denies by default and has no rule for ports 7460 and 6443: the machine may be unreachable',
      'note: the kernel of p1 has no overlay file system: container engines that rely on it cannot start containers',
      'note: p1 has 256 MiB of memory: the smallest peer limits what the zone can hold',
      'note: the data disk of p1 has 1024 MiB left, and the Raft log may need 2048 MiB',
    ]);
  });

  it('says that pods do not use the swap of a machine that has some', () => {
    deepEqual(findings({ ...good, swapBytes: 0 }), []);
    deepEqual(findings({ ...good, swapBytes: 1 << 30 }), [
      'note: p1 has 1024 MiB of swap, which new pods do not use',
    ]);
  });

  it('reports lost log lines, and an archive that is too small for a day', () => {
    deepEqual(findings({ ...good, logLosses: { logs: 2, deletedAgeMs: 7_200_000 } }), [
      'fault: p1 lost lines of 2 logs in the last hour: its disk was full, or pods wrote faster than it could compress',
      'note: p1 had to delete logs that were 2 hours old, to free up space',
    ]);
    deepEqual(findings({ ...good, logLosses: { logs: 0, deletedAgeMs: 30 * 86_400_000 } }), []);
  });

  it('names single writers that wait for a person', () => {
    deepEqual(findings(good, [{ pod: 'default/web-0', node: 'p9', remedy: 'kubectl delete' }]), [
      'fault: default/web-0 is not replaced: node p9 is lost, and it may still run there',
    ]);
  });

  it('uses a survey of this machine, which fits into a message and leaves nothing behind', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'skein-survey-'));
    const survey = await surveyMachine('process', place(directory));
    deepEqual(machineSchema.parse(JSON.parse(JSON.stringify(survey))), survey);
    ok(survey.syncMs! > 0);
    deepEqual(readdirSync(directory), []);
    rmSync(directory, { recursive: true });
    equal((await surveyMachine('process', place(directory))).syncMs, undefined);
    if (process.platform !== 'linux') return;
    ok(survey.openFiles!.used > 0 && survey.openFiles!.most >= survey.openFiles!.used);
    ok(survey.outgoingPorts![0] < survey.outgoingPorts![1]);
  });
});
