// The order of a pod's containers, the order of driver calls, and the Events that users see.

import assert from 'node:assert/strict';
import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { PodSandbox } from '../../../../actors/node/containers/driver/container-driver.ts';
import { initialLifecycle } from '../../../../actors/node/containers/pod/pod-adoption.ts';
import { decide } from '../../../../actors/node/containers/pod/pod-lifecycle.ts';
import type { Stored } from '../../../../actors/kinds/kinds.ts';
import { scriptedPod } from './scripted-pod.ts';

const named = (name: string, more: Partial<Container> = {}): Container => ({
  name,
  image: 'busybox:1',
  ...more,
});
const sidecar = (name: string, more: Partial<Container> = {}): Container =>
  named(name, { restartPolicy: 'Always', ...more });
const hook = { exec: { command: ['x'] } };
const ofDriver = (words: readonly string[]): readonly string[] =>
  words.filter((word) => /^(start|stop|run-hook)/.test(word));

describe('the containers of a pod', () => {
  it('start init containers and sidecars one after the other, then the others', () => {
    const spec = {
      initContainers: [named('first'), sidecar('proxy'), named('second')],
      containers: [named('main'), named('other')],
    };
    const pod = scriptedPod(spec, { first: { exit: 0 }, second: { exit: 0 } }, false);
    assert.deepEqual(ofDriver(pod.asked()), [
      'start first',
      'start proxy',
      'start second',
      'start main',
      'start other',
    ]);
  });

  it('run all preStop hooks at once, and end sidecars last, in reverse order', () => {
    const lifecycle = { preStop: hook };
    const initContainers = [sidecar('a'), sidecar('b', { lifecycle })];
    const pod = scriptedPod(
      { initContainers, containers: [named('main', { lifecycle })] },
      {},
      false,
    );
    const before = pod.asked().length;
    pod.tell({ type: 'end', graceMs: 30_000 });
    assert.deepEqual(pod.asked().slice(before), [
      'run-hook preStop b',
      'run-hook preStop main',
      'stop main',
      'stop b',
      'stop a',
      'stop-sandbox',
    ]);
  });

  it('stop a moment later if traffic is routed to them, within their grace period', () => {
    const pod = scriptedPod({ containers: [named('main')] }, {}, false);
    const before = pod.asked().length;
    pod.tell({ type: 'end', graceMs: 30_000, isServed: true });
    pod.pass(900);
    assert.deepEqual(pod.asked().slice(before), []);
    pod.pass(100);
    assert.deepEqual(pod.asked().slice(before), ['stop main', 'stop-sandbox']);
    const hurried = scriptedPod({ containers: [named('main')] }, {}, false);
    hurried.tell({ type: 'end', graceMs: 30_000, isServed: true });
    hurried.tell({ type: 'end', graceMs: 0, isServed: true });
    assert.ok(hurried.asked().includes('stop main'));
  });

  it('get readiness probes while their pod terminates, but no liveness probes', () => {
    const probe = { exec: { command: ['x'] }, periodSeconds: 1, failureThreshold: 1 };
    const probes = { readinessProbe: probe, livenessProbe: probe };
    const containers = [named('main', { ...probes, lifecycle: { preStop: hook } })];
    const pod = scriptedPod({ containers }, { main: { hangs: 'preStop' } }, false);
    pod.tell({ type: 'end', graceMs: 30_000 });
    const before = pod.asked().length;
    pod.pass(2_500);
    assert.deepEqual(pod.asked().slice(before), ['probe readiness main', 'probe readiness main']);
    const ready = (): boolean | undefined => pod.pod().status?.containerStatuses?.[0]?.ready;
    assert.equal(ready(), true);
    const failed = { type: 'probed', outcome: 'it drains' } as const;
    pod.tell({ ...failed, name: 'main', kind: 'readiness', id: 'main-0' });
    assert.equal(ready(), false);
  });

  it('are ready after a probe that only warns, and an Event reports the warning', () => {
    const readinessProbe = { exec: { command: ['x'] }, periodSeconds: 1 };
    const pod = scriptedPod({ containers: [named('main', { readinessProbe })] }, {}, false);
    const inspect = { type: 'probed', name: 'main', kind: 'readiness', id: 'main-0' } as const;
    pod.tell({ ...inspect, outcome: { warning: 'it moved' } });
    assert.equal(pod.pod().status?.containerStatuses?.[0]?.ready, true);
    assert.ok(pod.events().includes('ProbeWarning: Readiness probe warning: it moved'));
  });

  it('restart when their image changes, whatever the restart policy, and the others do not', () => {
    const spec = {
      restartPolicy: 'Never',
      initContainers: [named('first'), sidecar('proxy')],
      containers: [named('main'), named('other')],
    };
    const pod = scriptedPod(spec, { first: { exit: 0 } });
    for (const [list, name] of [
      ['containers', 'main'],
      ['initContainers', 'proxy'],
      ['initContainers', 'first'],
    ] as const) {
      const before = pod.asked().length;
      pod.change((one) => {
        one.spec![list]!.find((container) => container.name === name)!.image = 'busybox:2';
      });
      pod.pass(1_000);
      const asked = ofDriver(pod.asked().slice(before));
      // An init container has done its work already.
      assert.deepEqual(asked, name === 'first' ? [] : [`stop ${name}`, `start ${name}`]);
    }
    const events = 'Killing: Container main definition changed, will be restarted';
    assert.ok(pod.events().includes(events));
    assert.equal(pod.pod().status?.phase, 'Running');
    assert.equal(pod.pod().status?.containerStatuses?.[0]?.restartCount, 1);
  });

  it('keep running and stay ready when an image change is reverted at once', () => {
    const pod = scriptedPod({ containers: [named('main')] });
    const before = pod.asked().length;
    const setImage = (image: string): void =>
      pod.change((one) => {
        one.spec!.containers[0]!.image = image;
      });
    const first = pod.pod().spec!.containers[0]!.image!;
    setImage('busybox:2');
    pod.pass(900);
    assert.equal(pod.pod().status?.containerStatuses?.[0]?.ready, true);
    setImage(first);
    pod.pass(5_000);
    assert.deepEqual(pod.asked().slice(before), []);
    setImage('busybox:2');
    pod.pass(900);
    assert.deepEqual(pod.asked().slice(before), []);
    pod.pass(100);
    assert.deepEqual(ofDriver(pod.asked().slice(before)), ['stop main', 'start main']);
  });

  it('stop the sidecars of a completed pod, whatever their restart policy', () => {
    const spec = { restartPolicy: 'Never', initContainers: [sidecar('proxy')] };
    const pod = scriptedPod(spec, {}, false);
    pod.crash('proxy', 0);
    assert.deepEqual(ofDriver(pod.asked()), ['start proxy', 'start main', 'start proxy']);
    pod.crash('main', 0);
    assert.deepEqual(pod.asked().slice(-2), ['stop proxy', 'stop-sandbox']);
    assert.equal(pod.pod().status?.phase, 'Succeeded');
  });

  it('hold containers back while a postStart hook before them has not ended', () => {
    const containers = [named('proxy', { lifecycle: { postStart: hook } }), named('main')];
    const pod = scriptedPod({ containers }, { proxy: { hangs: 'hook' } }, false);
    assert.deepEqual(ofDriver(pod.asked()), ['start proxy', 'run-hook postStart proxy']);
    const id = 'proxy-0';
    const done = { name: 'proxy', id, kind: 'postStart', problem: undefined } as const;
    const warning = 'retry with HTTP succeeded';
    pod.tell({ type: 'hook-ended', ...done, warning });
    assert.ok(pod.events().includes(`LifecycleHTTPFallback: ${warning}`));
    assert.equal(pod.asked().at(-1), 'start main');
  });

  it('kill a container whose postStart hook fails, and start it again', () => {
    const containers = [named('main', { lifecycle: { postStart: hook } })];
    const pod = scriptedPod({ containers }, { main: { hangs: 'hook' } }, false);
    pod.tell({ type: 'hook-ended', name: 'main', id: 'main-0', kind: 'postStart', problem: 'no' });
    assert.deepEqual(ofDriver(pod.asked()), [
      'start main',
      'run-hook postStart main',
      'stop main',
      'start main',
      'run-hook postStart main',
    ]);
    assert.ok(pod.events().includes('FailedPostStartHook: PostStartHook failed: no'));
  });

  it('run an ephemeral container once, and do not wait for it', () => {
    const pod = scriptedPod({ restartPolicy: 'Never' }, {}, false);
    pod.change(({ spec }) => {
      spec!.ephemeralContainers = [{ name: 'debugger', image: 'busybox:1' }];
    });
    const [shown] = pod.pod().status?.ephemeralContainerStatuses ?? [];
    assert.ok(shown?.state?.running !== undefined);
    pod.crash('debugger', 3);
    pod.pass(3_600_000);
    assert.deepEqual(ofDriver(pod.asked()), ['start main', 'start debugger']);
    assert.equal(pod.pod().status?.phase, 'Running');
  });

  it('run all init containers again in a new sandbox, and none of those that are done', () => {
    const initContainers = [named('first')];
    const containers = [named('main'), named('done')];
    const spec = { restartPolicy: 'OnFailure', initContainers, containers };
    const pod = scriptedPod(spec, { first: { exit: 0 }, done: { exit: 0 } }, false);
    pod.crash('main');
    // The second time it waits before it would start again.
    pod.crash('main');
    const before = pod.asked().length;
    pod.tell({ type: 'sandbox-stopped' });
    assert.deepEqual(ofDriver(pod.asked().slice(before)), ['start first', 'start main']);
  });

  it('stop gracefully in a lost sandbox, and restart in a new one', () => {
    const containers = [named('main', { lifecycle: { preStop: hook } })];
    const spec = { initContainers: [named('first'), sidecar('proxy')], containers };
    const pod = scriptedPod(spec, { first: { exit: 0 } }, false);
    const before = pod.asked().length;
    pod.lose();
    assert.deepEqual(pod.asked().slice(before), [
      'run-hook preStop main',
      'stop main',
      'stop proxy',
      'stop-sandbox',
      'run-sandbox',
      'start first',
      'start proxy',
      'start main',
    ]);
    const events = 'SandboxChanged: Pod sandbox changed, it will be killed and re-created.';
    assert.deepEqual(
      pod.events().filter((word) => word.startsWith('Sandbox')),
      [events],
    );
    const [status] = pod.pod().status?.containerStatuses ?? [];
    assert.deepEqual([status?.restartCount, status?.ready], [1, true]);
  });

  it('run again although they exited with 0 when their lost sandbox stopped them', () => {
    const pod = scriptedPod({ restartPolicy: 'OnFailure' }, { main: { stopsWith: 0 } }, false);
    pod.lose();
    assert.equal(pod.asked().at(-1), 'start main');
    assert.equal(pod.pod().status?.phase, 'Running');
  });

  it('that may not restart fail with their sandbox, whatever their exit code', () => {
    const pod = scriptedPod({ restartPolicy: 'Never' }, { main: { stopsWith: 0 } }, false);
    const before = pod.asked().length;
    pod.lose();
    assert.deepEqual(pod.asked().slice(before), ['stop main', 'stop-sandbox']);
    const { phase, reason } = pod.pod().status ?? {};
    assert.deepEqual([phase, reason], ['Failed', 'SandboxChanged']);
  });

  it('of a terminating pod get no new sandbox when theirs is lost', () => {
    const containers = [named('main', { lifecycle: { preStop: hook } })];
    const pod = scriptedPod({ containers }, { main: { hangs: 'hook' } }, false);
    pod.tell({ type: 'end', graceMs: 30_000 });
    pod.lose();
    pod.tell({ type: 'hook-ended', name: 'main', id: 'main-0', kind: 'preStop', problem: 'no' });
    assert.deepEqual(pod.asked().slice(-2), ['stop main', 'stop-sandbox']);
    assert.equal(pod.life().sandbox.type, 'stopped');
    assert.ok(!pod.events().some((word) => word.startsWith('SandboxChanged')));
  });

  it('end a pod at its deadline, with the reason', () => {
    const pod = scriptedPod({ activeDeadlineSeconds: 60 });
    pod.pass(59_000);
    assert.equal(pod.pod().status?.phase, 'Running');
    pod.pass(1_000);
    const { phase, reason, message } = pod.pod().status ?? {};
    assert.deepEqual([phase, reason], ['Failed', 'DeadlineExceeded']);
    assert.equal(message, 'Pod was active on the node longer than the specified deadline');
  });
});

describe('a pod that an earlier release left in its engine', () => {
  const sandbox: PodSandbox = {
    config: { uid: 'u', name: 'p', namespace: 'd', hostname: 'p', ports: [], graceMs: 1_000 },
    state: 'ready',
    address: '10.1.0.2',
    ports: [],
    createdAtMs: 0,
  };
  const podOf = (container: Container): Stored<'Pod'> => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p', namespace: 'd', uid: 'u' },
    spec: { containers: [container] },
  });

  it('gets a new sandbox if it is privileged, since no privileged container could start in the old one', () => {
    const found = { sandbox, containers: [] };
    const sandboxOf = (container: Container): string =>
      initialLifecycle(podOf(container), found, true, 0).sandbox.type;
    assert.equal(sandboxOf(named('main', { securityContext: { privileged: true } })), 'lost');
    assert.equal(sandboxOf(named('main')), 'ready');
  });

  it('gets its next image as any other', () => {
    const status = { podUid: 'u', name: 'main', attempt: 0, startedAtMs: 0, logPath: '' };
    const found = { sandbox, containers: [{ ...status, id: 'c', state: 'running' as const }] };
    const shown = { name: 'main', ready: true, restartCount: 0, containerID: 'cri://c' };
    const ofBefore = { ...shown, image: 'busybox:1', imageID: 'sha256:1' };
    const pod = { ...podOf(named('main')), status: { containerStatuses: [ofBefore] } };
    const life = initialLifecycle(pod, found, true, 0);
    const stops = (): boolean => {
      const { lifecycle: later } = decide(pod, life, 1);
      return decide(pod, later, 1_001).actions.some(({ type }) => type === 'stop');
    };
    assert.equal(stops(), false);
    pod.spec!.containers[0]!.image = 'busybox:2';
    assert.equal(stops(), true);
  });
});

describe('images of containers', () => {
  it('are pulled if missing or if the policy is Always, and the status names them by digest', () => {
    const missing = scriptedPod({});
    assert.ok(missing.asked().includes('pull-image main'));
    assert.deepEqual(missing.events(), [
      'Pulling: Pulling image "busybox:1"',
      'Pulled: Successfully pulled image "busybox:1" in 1.500s. Image size: 100 bytes.',
      'Created: Created container: main',
      'Started: Started container main',
    ]);
    const [status] = missing.pod().status?.containerStatuses ?? [];
    assert.equal(status?.imageID, 'docker.io/library/busybox@sha256:2');
    const held = scriptedPod({}, { main: { isHeld: true } });
    assert.ok(!held.asked().includes('pull-image main'));
    const latest = scriptedPod(
      { containers: [named('main', { image: 'busybox' })] },
      held ? { main: { isHeld: true } } : {},
    );
    assert.ok(latest.asked().includes('pull-image main'));
  });

  it('that cannot be pulled are retried after 10 s, with a back-off of up to five minutes', () => {
    const pod = scriptedPod({}, { main: { unpullable: true } });
    const pulls = (): number => pod.asked().filter((word) => word === 'pull-image main').length;
    const counts = [9_000, 1_001, 19_000, 1_001, 40_000, 80_000, 160_000, 300_000, 300_000].map(
      (ms) => {
        pod.pass(ms);
        return pulls();
      },
    );
    assert.deepEqual(counts, [1, 2, 2, 3, 4, 5, 6, 7, 8]);
    assert.ok(pod.events().includes('Failed: Failed to pull image "busybox:1": no route'));
    assert.ok(pod.events().includes('Failed: Error: ErrImagePull'));
    assert.ok(pod.events().includes('BackOff: Back-off pulling image "busybox:1"'));
  });

  it('that were built are retried every 10 s, since a restore may bring them back', () => {
    const containers = [named('main', { image: 'skein.invalid/shop/web:1' })];
    const pod = scriptedPod({ containers }, { main: { unpullable: true } });
    for (let round = 0; round < 5; round++) pod.pass(10_001);
    assert.equal(pod.asked().filter((word) => word === 'pull-image main').length, 6);
  });

  it('are pulled at once when the name changes', () => {
    const pod = scriptedPod({}, { main: { unpullable: true } });
    pod.change(({ spec }) => {
      spec!.containers[0]!.image = 'busybox:2';
    });
    assert.equal(
      pod
        .events()
        .filter((word) => word.startsWith('Pulling'))
        .at(-1),
      'Pulling: Pulling image "busybox:2"',
    );
  });
});
