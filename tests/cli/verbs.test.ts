// Commands that change, copy and forward, as a user types them, and their error messages.

import assert from 'node:assert/strict';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { fromDockerLine } from '../../cli/compose/project-flags.ts';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { parseArguments } from '../../cli/shell/arguments.ts';
import { commands } from '../../cli/command-table.ts';
import { parseForward } from '../../cli/workloads/commands/port-forward.ts';
import { parseLocation } from '../../cli/workloads/commands/cp.ts';
import { splitLine } from '../../cli/shell/completion/shell-line.ts';
import { agoText } from '../../cli/shell/ages.ts';
import { parseWaitMs } from '../../cli/shell/durations.ts';
import { deployment, pod } from '../actors/api/api-fixture.ts';
import { runAs, startApiServer, type ApiServer, type Ran } from './api-server.ts';
import { podProcesses } from './pod-processes.ts';

const text = (...objects: readonly unknown[]): string =>
  objects.map((object) => JSON.stringify(object)).join('\n---\n');

describe("kubectl's verbs", () => {
  let api: ApiServer;
  const inside = mkdtempSync(join(tmpdir(), 'skein-pod-'));

  before(async () => {
    api = await startApiServer({ streams: podProcesses(inside) });
    const running = {
      ...pod('box'),
      spec: {
        nodeName: 'peer-1',
        containers: [
          { name: 'main', image: 'none', ports: [{ name: 'http', containerPort: 8080 }] },
        ],
      },
    };
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'key' },
      stringData: { word: 'first', same: 'kept' },
    };
    const ran = await api.skein(['create', '-f', '-'], text(running, deployment('web', 2), secret));
    assert.deepEqual(
      [ran.code, ran.out],
      [0, 'pod/box created\ndeployment.apps/web created\nsecret/key created\n'],
    );
  });
  after(async () => {
    await api.close();
    rmSync(inside, { recursive: true, force: true });
  });

  /** With variables of the environment. */
  const withEnvironment = (
    line: readonly string[],
    environment: Readonly<Record<string, string>>,
  ) =>
    runAs(
      {
        directory: api.directory,
        environment: { SKEIN_KUBECONFIG: join(api.directory, 'kubeconfig'), ...environment },
      },
      line,
    );

  it('prints a list of several pages as one table', async () => {
    const count = 1_100;
    const operations = Array.from({ length: count }, (_, at) => {
      const metadata = { name: `map-${at}`, namespace: 'long' };
      const key = `/registry/configmaps/long/map-${at}`;
      return { type: 'put' as const, key, value: JSON.stringify({ metadata }) };
    });
    api.fixture.store.apply({ compare: [], success: operations });
    const { out } = await api.skein(['get', 'configmaps', '-n', 'long']);
    const lines = out.trimEnd().split('\n');
    assert.equal(lines.length, count + 1);
    assert.match(lines[0]!, /^NAME /);
    assert.ok(lines.slice(1).every((line) => line.startsWith('map-')));
  });

  it('create refuses what is there already, and goes on with the rest', async () => {
    const ran = await api.skein(['create', '-f', '-'], text(pod('box'), pod('next')));
    assert.deepEqual([ran.code, ran.out], [1, 'pod/next created\n']);
    assert.match(ran.err, /document 1: .*"box" already exists/);
  });

  it('a kind that is not served holds up no other object of its file', async () => {
    const strange = { apiVersion: 'example.org/v1', kind: 'Strange', metadata: { name: 'it' } };
    const file = text(strange, pod('first'), pod('second'));
    const merge = ['-p', '{"metadata": {"labels": {"seen": "yes"}}}'];
    const cases: readonly (readonly [readonly string[], string])[] = [
      [['create'], 'pod/first created\npod/second created\n'],
      [['get', '-o', 'name'], 'pod/first\npod/second\n'],
      [['patch', ...merge], 'pod/first patched\npod/second patched\n'],
      [
        ['wait', '--for', 'jsonpath={.metadata.labels.seen}=yes'],
        'pod/first condition met\npod/second condition met\n',
      ],
      [['delete', '--now'], 'pod "first" deleted\npod "second" deleted\n'],
    ];
    for (const [line, out] of cases) {
      const ran = await api.skein([...line, '-f', '-'], file);
      assert.deepEqual([ran.code, ran.out], [1, out], line[0]);
      assert.match(
        ran.err,
        /document 1: the cluster has no kind "Strange" in version "example.org\/v1"/,
      );
    }
  });

  it('create lets the server make up a name, and no other verb takes an object without one', async () => {
    const nameless = { ...pod(''), metadata: { generateName: 'made-' } };
    const ran = await api.skein(['create', '-f', '-'], text(nameless, nameless));
    assert.match(ran.out, /^pod\/made-\w{5} created\npod\/made-\w{5} created\n$/);
    for (const verb of ['apply', 'delete', 'diff', 'get']) {
      const { code, out, err } = await api.skein([verb, '-f', '-'], text(nameless));
      assert.deepEqual([code, out], [verb === 'diff' ? 2 : 1, ''], verb);
      assert.match(
        err,
        /Pod has metadata.generateName and no name. Use `skein create` to generate a name/,
      );
    }
  });

  it('create, run, expose and patch change nothing in a dry run, and print what they would make', async () => {
    for (const where of ['client', 'server']) {
      const dry = [`--dry-run=${where}`, '-o', 'name'];
      const made = await api.skein(['create', 'ns', 'never', ...dry]);
      assert.deepEqual(made, { code: 0, out: 'namespace/never\n', err: '' });
      assert.equal((await api.skein(['run', 'never', '--image=a', ...dry])).out, 'pod/never\n');
      assert.equal((await api.skein(['expose', 'pod/box', ...dry])).out, 'service/box\n');
      const patch = ['patch', 'deploy/web', '-p', 'spec: {replicas: 9}', ...dry];
      assert.equal((await api.skein(patch)).out, 'deployment.apps/web\n');
    }
    const { out } = await api.skein(['get', 'deploy/web', '-o', 'jsonpath={.spec.replicas}']);
    assert.equal(out, '2');
    assert.equal((await api.skein(['get', 'pod', 'never'])).code, 1);
  });

  it('patch reads YAML as apply does, and reports invalid input', async () => {
    const patched = (fields: string) =>
      api.skein(['patch', 'deploy/web', '-p', fields, '--dry-run=server', '-o', 'yaml']);
    assert.match((await patched('spec: {replicas: 010}')).out, /^ {2}replicas: 8$/m);
    const refused = await patched('spec: [1');
    assert.equal(refused.code, 2);
    assert.match(refused.err, /is neither JSON nor YAML: /);
  });

  it('diff shows what apply would change, hides values of Secrets, and exits as kubectl does', async () => {
    await api.skein(['apply', '-f', '-'], text(pod('told')));
    assert.deepEqual(await api.skein(['diff', '-f', '-'], text(pod('told'))), {
      code: 0,
      out: '',
      err: '',
    });
    const changed = await api.skein(['diff', '-f', '-'], text(deployment('web', 3), pod('new')));
    assert.equal(changed.code, 1);
    assert.match(changed.out, /^- {2}replicas: 2\n\+ {2}replicas: 3$/m);
    assert.match(changed.out, /^\+kind: Pod$/m);
    assert.equal((await api.skein(['get', 'pod', 'new'])).code, 1, 'diff makes nothing');
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'key' },
      stringData: { word: 'other', same: 'kept' },
    };
    const hidden = await api.skein(['diff', '-f', '-'], text(secret));
    assert.match(hidden.out, /\*\*\* \(before\)[\s\S]*\*\*\* \(after\)/);
    assert.doesNotMatch(
      hidden.out,
      new RegExp(
        [
          'first',
          'other',
          ...['first', 'other', 'kept'].map((word) => Buffer.from(word).toString('base64')),
        ].join('|'),
      ),
    );
    assert.equal(
      (await api.skein(['diff', '-f', 'nowhere.yaml'])).code,
      2,
      '1 would mean a difference',
    );
    const odd = await withEnvironment(['diff', '-f', '-'], {
      KUBECTL_EXTERNAL_DIFF: 'no-such-program',
    });
    assert.equal(odd.code, 2);
  });

  it('edit sends what was changed, and nothing when nothing was', async () => {
    const edit = (editor: string): Promise<Ran> =>
      withEnvironment(['edit', 'deploy/web'], { KUBE_EDITOR: editor });
    const replicas = async (): Promise<string> =>
      (await api.skein(['get', 'deploy/web', '-o', 'jsonpath={.spec.replicas}'])).out;
    const same = await edit('true');
    assert.deepEqual([same.code, same.out], [0, '']);
    assert.match(same.err, /nothing was changed/);
    assert.match((await edit('truncate -s 0')).err, /the file is empty/);
    assert.equal(
      (await edit("sed -i.old 's/replicas: 2/replicas: 5/'")).out,
      'deployment.apps/web edited\n',
    );
    assert.equal(await replicas(), '5');
    const failing = await edit('false');
    assert.equal(failing.code, 1);
    assert.match(failing.err, /The editor exited with code 1: false/);
  });

  it('edit opens again with the reason, and keeps a text that was refused twice', async () => {
    const editor = "sed -i.old 's/replicas: 5/replicas: many/'";
    const ran = await withEnvironment(['edit', 'deploy/web'], { KUBE_EDITOR: editor });
    assert.equal(ran.code, 1);
    const [, kept = ''] = /Your edits are saved in (.*)\.$/m.exec(ran.err) ?? [];
    const content = readFileSync(kept, 'utf8');
    rmSync(join(kept, '..'), { recursive: true });
    assert.match(content, /^# .*many/m);
    assert.match(content, /^ {2}replicas: many$/m);
  });

  it('edit does not undo what somebody else has changed meanwhile', async () => {
    // The editor also acts as a second client: it scales the object while the text is open.
    const other = join(api.directory, 'other.json');
    await api.skein(['patch', 'deploy/web', '-p', '{"spec":{"replicas":5}}']);
    writeFileSync(other, '');
    const opened = join(api.directory, 'opened');
    const slow = `f() { touch ${opened}; until [ -s ${other} ]; do sleep 0.02; done; sed -i.old 's/replicas: 5/replicas: 6/' "$1"; }; f`;
    const editing = withEnvironment(['edit', 'deploy/web'], { KUBE_EDITOR: slow });
    while (!existsSync(opened)) await turn();
    await api.skein(['scale', 'deploy/web', '--replicas=7']);
    writeFileSync(other, 'done');
    const ran = await editing;
    assert.match(ran.err, /\/spec\/replicas was changed by another writer/);
    const [, kept = ''] = /Your edits are saved in (.*)\.$/m.exec(ran.err) ?? [];
    rmSync(join(kept, '..'), { recursive: true });
    assert.equal(
      (await api.skein(['get', 'deploy/web', '-o', 'jsonpath={.spec.replicas}'])).out,
      '7',
    );
  });

  it('cp carries files and directories of any name both ways, and leaves links out', async () => {
    const odd = "a b/it's $HOME\n.txt";
    mkdirSync(join(api.directory, 'tree', 'a b'), { recursive: true });
    writeFileSync(join(api.directory, 'tree', odd), 'odd');
    writeFileSync(join(api.directory, 'big'), Buffer.alloc(5_000_000, 'x'));
    const copy = (...places: readonly string[]): Promise<Ran> => api.skein(['cp', ...places]);
    assert.deepEqual(await copy('tree', `box:${inside}/new`), { code: 0, out: '', err: '' });
    assert.equal(readFileSync(join(inside, 'new', odd), 'utf8'), 'odd');
    assert.equal((await copy('big', `default/box:${inside}`)).code, 0);
    assert.equal(readFileSync(join(inside, 'big')).length, 5_000_000);
    symlinkSync('/etc', join(inside, 'new', 'out'));
    const back = await copy(`box:${inside}/new`, 'back');
    assert.equal(back.code, 0, back.err);
    assert.match(back.err, /^Skipped .*out: it is a symbolic link\.\n$/);
    assert.deepEqual(readdirSync(join(api.directory, 'back')), ['a b']);
    assert.equal(readFileSync(join(api.directory, 'back', odd), 'utf8'), 'odd');
    assert.equal((await copy(`box:${inside}/big`, 'back')).code, 0);
    assert.equal(readFileSync(join(api.directory, 'back', 'big')).length, 5_000_000);
    const missing = await copy(`box:${inside}/nothing`, 'x');
    assert.deepEqual([missing.code, missing.out], [1, '']);
    assert.match(missing.err, /^skein: Cannot copy box:.*nothing: tar: /);
  });

  it('port-forward forwards to a pod until it is interrupted, and reports what cannot be reached', async () => {
    const server = createServer((request, response) => response.end(`seen ${request.url}`));
    await new Promise<void>((done) => server.listen(0, '127.0.0.1', done));
    const { port } = server.address() as AddressInfo;
    const interrupt = new AbortController();
    const person = {
      environment: { SKEIN_KUBECONFIG: join(api.directory, 'kubeconfig') },
      interrupted: interrupt.signal,
    };
    let out = '';
    const line = ['port-forward', 'pod/box', `:${port}`, ':1', '--address=127.0.0.1'];
    const running = runAs({ ...person, onOut: (words) => (out += words) }, line);
    const told = /127\.0\.0\.1:(\d+) -> \d+\n[^]*127\.0\.0\.1:(\d+) -> 1\n/;
    while (!told.test(out)) await turn();
    const [, good, closed] = told.exec(out)!;
    const answers = await Promise.all(
      ['/a', '/b'].map(async (path) => (await fetch(`http://127.0.0.1:${good}${path}`)).text()),
    );
    assert.deepEqual(answers, ['seen /a', 'seen /b']);
    await assert.rejects(fetch(`http://127.0.0.1:${closed}/`));
    const taken = await api.skein(['port-forward', 'box', `${port}:1`, '--address=127.0.0.1']);
    assert.match(taken.err, /Cannot listen on 127\.0\.0\.1:\d+: the port is in use/);
    interrupt.abort();
    const ran = await running;
    assert.equal(ran.code, 0, ran.err);
    assert.match(ran.err, /^error forwarding port 1: /);
    server.closeAllConnections();
    server.close();
  });

  it('wait ends when the condition comes, when the time is up, and for what nobody waits for', async () => {
    const waiting = api.skein(['wait', 'pod/late', '--for=create', '--timeout=20s']);
    await api.skein(['create', '-f', '-'], text(pod('late')));
    assert.deepEqual(await waiting, { code: 0, out: 'pod/late condition met\n', err: '' });
    const gone = api.skein(['wait', 'pod/late', '--for=delete', '--timeout=20s']);
    await api.skein(['delete', 'pod', 'late', '--grace-period=0', '--wait=false']);
    assert.equal((await gone).code, 0);
    const never = await api.skein(['wait', 'pod/box', '--for=condition=Ready', '--timeout=0']);
    assert.deepEqual(
      [never.code, never.err],
      [1, 'skein: Timed out waiting for pod/box: condition=Ready.\n'],
    );
    assert.match(
      (await api.skein(['wait', 'pods', '-l', 'a=nobody', '--for=create'])).err,
      /No matching/,
    );
  });

  it('a table shows control characters of others as signs', async () => {
    const note = 'red \u001b[31m\nnext';
    await api.skein(['annotate', 'pod', 'box', `note=${note}`]);
    const table = await api.skein([
      'get',
      'pod',
      'box',
      '-o',
      'custom-columns=N:.metadata.annotations.note',
    ]);
    assert.equal(
      table.out,
      String.raw`N
red \u001b[31m\nnext
`,
    );
    const raw = await api.skein([
      'get',
      'pod',
      'box',
      '-o',
      'jsonpath={.metadata.annotations.note}',
    ]);
    assert.equal(raw.out, note, 'a template is for programs');
  });

  it('mistakes are named, with what would be right', async () => {
    const cases: readonly (readonly [string, RegExp])[] = [
      ['get pods -o jsonpath={.a', /lacks its closing brace/],
      ['get pods -o jsonpath=.kind', /jsonpath='\{\.kind\}'/],
      ['get pods -o custom-columns=A', /"A" is not NAME:PATH/],
      ['get pods -o go-template=x', /not a format: use wide, json, yaml/],
      ['create deployment web', /needs --image/],
      ['create deployment a b --image=x', /Specify one NAME, not 2/],
      ['create secret odd x', /Unknown type "odd". Use one of generic, tls, docker-registry/],
      ['create pod x', /cannot create "pod" from flags.*-f FILE/],
      [
        'create ns x --dry-run=maybe',
        /--dry-run=maybe is invalid: use one of none, client, server/,
      ],
      ['run x', /needs --image/],
      ['run x --image=a sleep 1', /Put -- before its arguments: -- sleep 1/],
      ['run x --image=a --rm', /needs -i or --attach/],
      ['run x --image=a --restart=Sometimes', /not one of Always, OnFailure, Never/],
      ['expose deploy/web', /declares no port: specify one with --port/],
      ['expose deploy', /Specify deployments by name: deployment\/NAME/],
      ['expose pod/box --port=http', /--port "http" is not a port/],
      ['patch deploy/web', /with either -p PATCH or --patch-file/],
      ['patch deploy/web -p {"a":1} --type=odd', /--type odd is not one of strategic, merge, json/],
      ['patch deploy/web -p [{"op":"add"}]', /needs --type json/],
      ['wait deploy/web', /Specify what to wait for: --for condition=NAME/],
      ['wait deploy/web --for=ready', /--for ready is invalid/],
      ['wait pods --for=create', /Specify pods by name, with -l SELECTOR, or with --all/],
      ['events deploy web', /--for deploy\/web/],
      ['events --types=Bad', /--types Bad is not one of Normal, Warning/],
      ['explain deploy.spec.replica', /no field "replica": deployment\.spec has: .*replicas/],
      ['top services', /Specify nodes or pods/],
      ['cp a b', /must be in a pod: POD:FILE/],
      ['port-forward box', /a pod and ports: POD 8080:80/],
      ['port-forward box 80:90000', /"80:90000" is not \[LOCAL:\]PORT/],
      ['completion tcsh', /one of bash, zsh, fish, not "tcsh"/],
    ];
    for (const [line, words] of cases) {
      const ran = await api.skein(line.split(' '));
      assert.match(ran.err, words, line);
      assert.deepEqual([ran.code, ran.out], [2, ''], line);
    }
  });

  it('verbs that skein lacks print the kubectl command line', async () => {
    const file = join(api.directory, 'kubeconfig');
    const cases: readonly (readonly [readonly string[], string])[] = [
      [
        ['taint', 'nodes', 'a', 'k=v w:NoSchedule'],
        `--kubeconfig ${file} taint nodes a 'k=v w:NoSchedule'`,
      ],
      [['debug', 'box', '-it', '--', 'sh'], `--kubeconfig ${file} debug box -it -- sh`],
      [['api-resources', '--peer=peer-2'], `--kubeconfig ${file} api-resources --context peer-2`],
      [['rollout', 'pause', 'deploy/web'], `--kubeconfig ${file} rollout pause deploy/web`],
    ];
    for (const [line, words] of cases) {
      const ran = await api.skein(line);
      assert.deepEqual([ran.code, ran.out], [2, '']);
      assert.ok(ran.err.includes(`\n  kubectl ${words}\n`), ran.err);
    }
  });

  it('every example in a help can be typed', () => {
    const examples = commands.flatMap((command) => command.examples ?? []);
    const lines = examples
      .filter((line) => /^skein [a-z]/.test(line))
      .map((line) => splitLine(line));
    assert.ok(lines.length > 60);
    for (const [, ...typed] of lines) {
      const words = fromDockerLine(typed, commands);
      const found = [2, 1].flatMap((length) => {
        const command = commands.find(({ name }) => name === words.slice(0, length).join(' '));
        return command === undefined ? [] : [{ command, rest: words.slice(length) }];
      });
      assert.doesNotThrow(() => parseArguments(found[0]!.command, found[0]!.rest), words.join(' '));
    }
  });
});

describe('small texts of verbs', () => {
  it('paths of cp are in a pod or local', () => {
    assert.deepEqual(parseLocation('ns/web:/a:b'), { namespace: 'ns', pod: 'web', path: '/a:b' });
    assert.deepEqual(parseLocation('./a:b'), { path: './a:b' });
    assert.throws(() => parseLocation(':x'), /is not \[NAMESPACE\/\]POD:PATH/);
  });

  it('ports are forwarded by number or name, to one of their own or any that is free', () => {
    assert.deepEqual(['8080:80', '80', ':80', '8080:http', 'http'].map(parseForward), [
      { local: 8080, remote: '80' },
      { local: 80, remote: '80' },
      { local: 0, remote: '80' },
      { local: 8080, remote: 'http' },
      { local: undefined, remote: 'http' },
    ]);
  });

  it('times are waited for and told as kubectl does', () => {
    assert.deepEqual(['30s', '1.5h', '1m30s', '0', '-1s', '250ms', '5', ''].map(parseWaitMs), [
      30_000,
      5_400_000,
      90_000,
      0,
      -1_000,
      250,
      undefined,
      undefined,
    ]);
    const now = Date.parse('2026-01-10T00:00:00Z');
    const ago = (seconds: number): string =>
      agoText(new Date(now - seconds * 1_000).toISOString(), now);
    assert.deepEqual([119, 125, 180, 700, 10_799, 11_400, 100_000, 200_000, 800_000].map(ago), [
      '119s',
      '2m5s',
      '3m',
      '11m',
      '179m',
      '3h10m',
      '27h',
      '2d7h',
      '9d',
    ]);
  });
});
