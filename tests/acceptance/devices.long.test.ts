// docs/reference/devices.md on Debian 13, with the sample device plugin of Kubernetes, which needs no hardware.

import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '../until.ts';
import { buildKubernetes, kubernetesProgram } from '../upstream/built-programs.ts';
import { UNPACK } from './address-checks.ts';
import { useSite } from './site-fixture.ts';
import { ALLOW_MACHINES } from '../privileged.ts';

const PLUGIN = 'sample-device-plugin';

/** It offers two devices, each as a file in /tmp and by a CDI name that sets a variable. */
const DAEMON_SET = `{ apiVersion: apps/v1, kind: DaemonSet, metadata: { name: plugin }, spec: { selector: { matchLabels: { app: plugin } },
  template: { metadata: { labels: { app: plugin } }, spec: { terminationGracePeriodSeconds: 1,
    volumes: [{ name: sockets, hostPath: { path: /var/lib/kubelet/device-plugins } }, { name: cdi, hostPath: { path: /run/cdi } },
      { name: tmp, hostPath: { path: /tmp } }, { name: program, hostPath: { path: /root/${PLUGIN} } }],
    containers: [{ name: plugin, image: nginx, command: [/plugin], env: [{ name: CDI_ENABLED, value: 'true' }],
      volumeMounts: [{ name: sockets, mountPath: /var/lib/kubelet/device-plugins }, { name: cdi, mountPath: /var/run/cdi },
        { name: tmp, mountPath: /tmp }, { name: program, mountPath: /plugin }] }] } } } }`;

const USERS = `{ apiVersion: apps/v1, kind: Deployment, metadata: { name: user }, spec: { replicas: 3, selector: { matchLabels: { app: user } },
  template: { metadata: { labels: { app: user } }, spec: { terminationGracePeriodSeconds: 1,
    containers: [{ name: user, image: nginx, command: [sh, -c, 'echo /tmp/Dev-* $CDI_DEVICE; exec sleep inf'],
      resources: { limits: { example.com/resource: 1 } } }] } } } }`;

/** Both services see the machine's device, but only the first lists it under `devices`. */
const COMPOSE = `x-opener: &opener
  image: nginx
  command: [sh, -c, 'head -c 0 /dev/sample && (: </dev/sample) && echo opened; exec sleep inf']
services:
  granted: { <<: *opener, devices: ['/dev/loop-sample:/dev/sample'], x-skein: { machine: m1 } }
  other: { <<: *opener, volumes: ['/dev/loop-sample:/dev/sample'], x-skein: { machine: m1, mounts: { /dev/sample: host } } }`;

describe('devices on a real machine', function () {
  const site = useSite(this, ['m1'], { release: 'debian-13' });
  const run = (script: string): Promise<string> => site().machine('m1').run(script);
  const shows = (script: string, expected: RegExp): Promise<unknown> =>
    eventually(
      () => site().machine('m1').tryRun(script),
      ({ output }) => expected.test(output),
    );
  const RUNNING = 'skein get pods -l app=user --field-selector status.phase=Running -o name';
  const untilBothAreUsed = (): Promise<unknown> =>
    shows(
      `for pod in $(${RUNNING}); do skein exec $pod -- sh -c 'echo /tmp/Dev-* $CDI_DEVICE'; done | sort`,
      /^\/tmp\/Dev-1 CDI-Dev-1\n\/tmp\/Dev-2 CDI-Dev-2\n$/,
    );

  it("are given to pods by Kubernetes' sample plugin, as files and through CDI", async () => {
    await buildKubernetes([PLUGIN]);
    copyFileSync(kubernetesProgram(PLUGIN), join(site().machine('m1').root, 'root', PLUGIN));
    await run(`${UNPACK}; ./skein install
      sed -i '/^ *\\[plugins."io.containerd.grpc.v1.cri"\\]/a enable_cdi = true' /etc/containerd/config.toml
      grep -q enable_cdi /etc/containerd/config.toml; systemctl restart containerd
      skein ${ALLOW_MACHINES.join(' ')}
      skein apply -f - <<'EOF'\n${DAEMON_SET}\n---\n${USERS}\nEOF`);
    await untilBothAreUsed();
    await shows('skein why deployment/user', /example\.com\/resource/);
  });

  it('stay allocated through a restart of the peer', async () => {
    const [first, second] = (await run(RUNNING)).trim().split('\n');
    await run('systemctl restart skein');
    await shows(`skein delete ${first}`, /deleted/);
    await untilBothAreUsed();
    assert.ok((await run(RUNNING)).includes(second!));
  });

  it('are given again after a reboot', async () => {
    await site().machine('m1').shutDown();
    await site().machine('m1').boot();
    await untilBothAreUsed();
  });

  it('are opened by an unprivileged Compose service that lists them', async () => {
    await run(
      `skein create namespace app; skein ${ALLOW_MACHINES.with(2, 'app').join(' ')}
      mknod /dev/loop-sample c 10 237; mkdir app; cd app; cat >compose.yaml <<'EOF'\n${COMPOSE}\nEOF\nskein deploy`,
    );
    await shows('skein logs -n app deploy/granted', /^opened$/m);
    await shows('skein logs -n app deploy/other', /Operation not permitted/);
  });
});
