// Shell completion as a user sees it: a line, the Tab key, and the shell's result.

import assert from 'node:assert/strict';
import { spawn, type ChildProcess } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify, parse } from 'yaml';
import { bashReplies, splitLine } from '../../cli/shell/completion/shell-line.ts';
import { pod } from '../actors/api/api-fixture.ts';
import { shellsOrSkip } from '../clients/clients.ts';
import { run } from '../e2e/cluster.ts';
import { PROGRAM } from '../program.ts';
import { startApiServer, type ApiServer } from './api-server.ts';

const TAB = '\t';

describe('completion', () => {
  let api: ApiServer;
  let environment: Record<string, string>;

  before(async () => {
    api = await startApiServer();
    await api.skein(
      ['create', '-f', '-'],
      ['web-1', 'api-7'].map((name) => JSON.stringify(pod(name))).join('\n---\n'),
    );
    const kubeconfig = join(api.directory, 'kubeconfig');
    const text = readFileSync(kubeconfig, 'utf8');
    const file = parse(text) as { contexts: { name: string; context: object }[] };
    file.contexts.push({ name: 'my home: $1', context: file.contexts[0]!.context });
    writeFileSync(kubeconfig, stringify(file));
    const programs = join(api.directory, 'bin');
    mkdirSync(programs);
    writeFileSync(
      join(programs, 'skein'),
      `#!/bin/sh\nexec '${process.execPath}' '${PROGRAM}' "$@"\n`,
    );
    chmodSync(join(programs, 'skein'), 0o755);
    writeFileSync(join(api.directory, 'a file.yaml'), '');
    environment = {
      SKEIN_KUBECONFIG: kubeconfig,
      PATH: `${programs}:${process.env['PATH']}`,
      HOME: api.directory,
      TERM: 'dumb',
      PS1: '>',
    };
  });
  after(() => api.close());

  const suggested = async (...words: readonly string[]): Promise<readonly string[]> => {
    const ran = await api.skein(['completion', 'suggest', 'fish', '--', ...words]);
    assert.equal(ran.code, 0, ran.err);
    return ran.out.split('\n').slice(0, -1);
  };

  it('knows commands, flags, kinds, names, namespaces and peers', async () => {
    assert.deepEqual(await suggested('des'), ['describe']);
    assert.deepEqual(await suggested('rollout', 're'), ['restart']);
    assert.deepEqual(await suggested('create', 'clusterrole'), [
      'clusterrole',
      'clusterrolebinding',
    ]);
    assert.deepEqual(await suggested('get', '--so'), ['--sort-by']);
    assert.deepEqual(await suggested('get', 'deploy'), ['deployments']);
    assert.deepEqual(await suggested('get', '-n', 'default', 'pods', 'w'), ['web-1']);
    assert.deepEqual(await suggested('delete', 'pod/a'), ['pod/api-7']);
    assert.deepEqual(await suggested('logs', ''), ['api-7', 'web-1']);
    assert.deepEqual(await suggested('get', 'pods', '--namespace=def'), ['--namespace=default']);
    assert.deepEqual(await suggested('--context', 'my'), ['my home: $1']);
    assert.deepEqual(await suggested('apply', '-f', ''), [':files']);
    assert.deepEqual(await suggested('completion', ''), ['bash', 'zsh', 'fish']);
  });

  it('is silent when no peer can be asked', async () => {
    const ran = await api.skein([
      'completion',
      'suggest',
      'zsh',
      '--',
      '--peer',
      '127.0.0.1:1',
      'get',
      '',
    ]);
    assert.equal(ran.out, '');
  });

  const shells = new Set<ChildProcess>();
  afterEach(() => {
    for (const shell of shells) shell.kill('SIGTERM');
    shells.clear();
  });

  /** Types into a shell at a wide terminal; resolves when the terminal shows what is awaited. */
  async function typed(shell: string, begin: string, line: string, end: RegExp): Promise<void> {
    const child = spawn('script', ['-qfec', `stty cols 400; ${shell}`, '/dev/null'], {
      cwd: api.directory,
      env: environment,
    });
    shells.add(child);
    let out = '';
    let inspect = (): void => undefined;
    child.stdout.on('data', (chunk: Buffer) => {
      out += chunk.toString();
      inspect();
    });
    const says = (expected: RegExp): Promise<void> =>
      new Promise((resolve, reject) => {
        child.once('close', () => reject(new Error(`ended after ${JSON.stringify(out)}`)));
        inspect = () => {
          if (expected.test(out)) resolve();
        };
        inspect();
      });
    child.stdin.write(`${begin}; echo rea''dy\n`);
    await says(/ready/);
    child.stdin.write(line);
    await says(end);
  }

  const BASH = 'bash --norc --noprofile -i';
  const bash = (line: string, end: RegExp): Promise<void> =>
    typed(BASH, 'source <(skein completion bash)', line + TAB, end);

  const LINES: readonly (readonly [string, RegExp])[] = [
    ['skein get pod/w', /skein get pod\/web-1 /],
    ['skein get pods --context my', /--context my\\ home:\\ \\\$1 /],
    ['skein get pods --context "my', /--context "my home: \\?\$1" /],
    ['skein apply -f a', /-f a\\ file\.yaml /],
    ['skein get pods --namespace=def', /--namespace=default /],
  ];
  for (const [line, end] of LINES) {
    it(`bash completes ${line}`, () => bash(line, end));
  }

  it('fish and zsh complete names', async function () {
    const { fish, zsh } = await shellsOrSkip(this);
    const asked =
      "skein completion fish | source; complete -C 'skein get pod/w'; complete -C 'skein logs --context my'";
    const ran = await run(fish.program, ['--no-config', '-c', asked], {
      ...environment,
      ...fish.environment,
    });
    assert.equal(ran.out, 'pod/web-1\nmy home: $1\n', ran.err);
    const begin = `${zsh.begin}; autoload -Uz compinit; compinit -D -u; source <(skein completion zsh)`;
    await typed(`${zsh.program} -f -i`, begin, `skein get pod/w${TAB}`, /pod\/web-1/);
  });

  it('takes lines apart as a shell does', () => {
    assert.deepEqual(splitLine(String.raw`skein get a\ b "c 'd" 'e"f'g `), [
      'skein',
      'get',
      'a b',
      "c 'd",
      'e"fg',
      '',
    ]);
    assert.deepEqual(splitLine('skein --context "my h'), ['skein', '--context', 'my h']);
    assert.deepEqual(bashReplies(['--output=json'], '--output=js', 'js'), ['json']);
    assert.deepEqual(bashReplies(['a b'], 'a', 'a'), [String.raw`a\ b`]);
  });
});
