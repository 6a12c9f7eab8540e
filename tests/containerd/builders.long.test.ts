// Image builds with the real Podman, and with a real Docker engine in a network namespace of its own.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { missingPackages } from '../debian-packages.ts';
import { skipBecause } from '../skip-because.ts';
import { containersSetup, testBuilder } from './builder-compliance.ts';
import { machineTrouble } from './machine.ts';
import { createService, type Service } from './service-process.ts';

describe('builds', () => {
  let directory: string | undefined;
  before(async function () {
    const missing = missingPackages([
      { name: 'podman', holds: '/usr/bin/podman' },
      { name: 'docker.io', holds: '/usr/sbin/dockerd' },
    ]);
    skipBecause(this, 'Podman and Docker', missing ?? (await machineTrouble()));
    directory = mkdtempSync(join(tmpdir(), 'skein-builders-'));
  });
  after(() => directory && rmSync(directory, { recursive: true, maxRetries: 5 }));

  describe('with Podman', () => testBuilder('podman', () => containersSetup(directory!)));

  describe('with Docker', () => {
    let engine: Service | undefined;
    before(async () => {
      writeFileSync(
        join(directory!, 'daemon.json'),
        JSON.stringify({ 'deprecated-key-path': `${directory}/key.json` }),
      );
      // The engine's containerd and its mounts end with these namespaces.
      const unshare = ['unshare', '--net', '--mount-proc', '--pid', '--kill-child'];
      const flags = [
        `--config-file=${directory}/daemon.json`,
        `--data-root=${directory}/docker`,
        `--exec-root=${directory}/exec`,
        `--pidfile=${directory}/docker.pid`,
        `--host=unix://${directory}/docker.sock`,
        '--iptables=false',
        '--bridge=none',
      ];
      // With the machine's /run, the engine would use the machine's containerd.
      const script = 'mount -t tmpfs none /run && exec /usr/sbin/dockerd "$@"';
      const command = [...unshare, 'sh', '-c', script, 'sh', ...flags];
      const logFile = join(directory!, 'docker.log');
      engine = createService({ command, readyLine: 'API listen on', logFile });
      await engine.start();
    });
    after(() => engine?.kill());

    testBuilder('docker', () => ({
      directory: directory!,
      environment: {
        PATH: '/usr/bin:/usr/sbin',
        DOCKER_HOST: `unix://${directory}/docker.sock`,
        DOCKER_CONFIG: join(directory!, 'client'),
      },
    }));
  });
});
