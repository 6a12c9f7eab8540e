// Runs the Gateway API's conformance suite against a peer with a real engine, in an isolated network.
//
//   npm run conformance -- gateway [-- -run-test HTTPRouteCORS]      more flags are the suite's own

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { homedir, tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { startMachineZone } from '../../e2e/machine-zone.ts';

const VERSION = 'v1.6.3';
const PROFILES = 'GATEWAY-HTTP,GATEWAY-GRPC,GATEWAY-TLS';
/** Each Gateway gets an address of its own, in the network of the machine. */
const POOL = '10.90.0.100-10.90.0.250';

const cache = process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache');
const home = join(cache, 'skein', `gateway-api-${VERSION}`);
const run = promisify(execFile);

/** Loads the echo server under each image name that the cases use. No case depends on anything else in those images. */
async function loadImages(engine: string, directory: string): Promise<void> {
  const [layout, root, archive] = ['layout', 'root', 'echo.tar'].map((one) => join(directory, one));
  mkdirSync(join(root!, 'tmp'), { recursive: true });
  await copyFile(join(home, 'echo-basic'), join(root!, 'echo-basic'));
  const image = `${layout}:echo`;
  await run('umoci', ['init', '--layout', layout!]);
  await run('umoci', ['new', '--image', image]);
  await run('umoci', ['insert', '--image', image, root!, '/']);
  await run('umoci', ['config', '--image', image, '--config.entrypoint=/echo-basic']);
  const names = readFileSync(join(home, 'images.txt'), 'utf8').trim().split('\n');
  await run('skopeo', ['copy', `oci:${image}`, `docker-archive:${archive}:${names[0]}`]);
  const ctr = (...words: readonly string[]) =>
    run('ctr', ['-a', engine, '-n', 'k8s.io', 'images', ...words]);
  await ctr('import', archive!);
  for (const name of names.slice(1)) await ctr('tag', names[0]!, name);
}

if (!existsSync(join(home, 'suite.test'))) {
  process.stderr.write('building the suite, once: this takes minutes\n');
  await run(resolve('tests/conformance/gateway-api/build-suite.sh'), [home, VERSION]);
}
const directory = mkdtempSync(join(tmpdir(), 'skein-gateway-api-'));
const zone = await startMachineZone(1);
try {
  const [peer] = zone.names;
  const machine = zone.machineOf(peer!);
  await loadImages(machine.socket, directory);
  const set = await zone.skein(peer!, ['network', 'set', '--pool', POOL]);
  if (set.code !== 0) throw new Error(set.err);
  const [program, ...words] = [
    ...machine.inside,
    join(home, 'suite.test'),
    '-test.v',
    '-test.timeout=2h',
    '-gateway-class=skein',
    `-conformance-profiles=${PROFILES}`,
    ...process.argv.slice(2),
  ];
  const env = { ...process.env, KUBECONFIG: join(zone.directoryOf(peer!), 'kubeconfig') };
  const suite = spawn(program!, words, { stdio: 'inherit', env });
  const [code] = (await once(suite, 'close')) as [number | null];
  process.exitCode = code ?? 1;
} finally {
  await zone.end();
  rmSync(directory, { recursive: true, force: true });
}
