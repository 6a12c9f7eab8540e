// What the comparison with Docker Compose cannot show: lines, messages, warnings and encodings.

import assert from 'node:assert/strict';
import { relative, resolve } from 'node:path';
import type { ComposeProject, KeyPath } from '../../../cli/compose/project.ts';
import { readProject, type ProjectRequest } from '../../../cli/compose/read/read-project.ts';
import { CommandFailure, EXIT } from '../../../cli/shell/failure.ts';

type Files = Readonly<Record<string, string | Uint8Array>>;

const DIRECTORY = resolve('/srv/shop');

function read(files: Files, request: Partial<ProjectRequest> = {}): ComposeProject {
  const defaults = { files: [], envFiles: [], profiles: [], services: [], environment: {} };
  return readProject({ directory: DIRECTORY, ...defaults, ...request }, (path) => {
    const content = files[relative(DIRECTORY, path)];
    return typeof content === 'string' ? Buffer.from(content) : content;
  });
}

function errorsOf(files: Files): string[] {
  try {
    read(files);
  } catch (error) {
    assert.ok(error instanceof CommandFailure, String(error));
    assert.equal(error.exitCode, EXIT.refused);
    return error.message.split('\n');
  }
  return assert.fail('the project was accepted');
}

const lines = (...texts: string[]): string => `${texts.join('\n')}\n`;
const web = (...keys: string[]): string =>
  lines('services:', '  web:', '    image: a', ...keys.map((key) => `    ${key}`));
const placesOf = (messages: readonly string[]): string[] =>
  messages.map((message) => message.split(': ')[0]!);

describe('reading a Compose project', () => {
  it('locates values through anchors, extends, includes, overrides and short syntax', () => {
    const files = {
      'compose.yaml': lines(
        'x-base: &base',
        '  restart: always',
        'include: [db/compose.yaml]',
        'services:',
        '  web:',
        '    <<: *base',
        '    extends: { file: lib/base.yaml, service: web }',
        '    ports:',
        '      - 80-81',
        '      - 90',
        '    env_file: web.env',
        '    environment:',
        '      - A=1',
        '      - B=1',
        '    links:',
        '      - db',
      ),
      'compose.override.yaml': lines('services:', '  web:', '    environment:', '      B: 2'),
      'lib/base.yaml': web('privileged: true', 'ports: [70]'),
      'db/compose.yaml': lines('services:', '  db:', '    image: b'),
      'web.env': lines('# comment', 'C="1', '2"', 'D=1'),
    };
    const { locate } = read(files);
    const expected: readonly (readonly [KeyPath, string])[] = [
      [[], 'compose.yaml:5'],
      [['restart'], 'compose.yaml:2'],
      [['privileged'], 'lib/base.yaml:4'],
      [['ports', 0], 'lib/base.yaml:5'],
      [['ports', 2, 'protocol'], 'compose.yaml:9'],
      [['ports', 3], 'compose.yaml:10'],
      [['environment', 'A'], 'compose.yaml:13'],
      [['environment', 'B'], 'compose.override.yaml:4'],
      [['environment', 'D'], 'web.env:4'],
      [['depends_on', 'db'], 'compose.yaml:16'],
      [['networks', 'default'], 'compose.yaml:5'],
      [['absent', 0], 'compose.yaml:5'],
    ];
    for (const [path, at] of expected) assert.equal(locate(['services', 'web', ...path]), at);
    assert.equal(locate(['services', 'db', 'image']), 'db/compose.yaml:3');
    const below = read(files, { directory: resolve(DIRECTORY, 'lib') });
    assert.equal(below.locate(['services', 'web']), '../compose.yaml:5');
  });

  it('reports the schema errors of all files at once, each with a remedy', () => {
    const errors = errorsOf({
      'compose.yaml': web('enviroment: {}', 'user: 1000', 'volumes:', '  - { type: disk }'),
      'compose.override.yaml': web('depends_on:', '  db: {}', 'command: {}'),
    });
    assert.deepEqual(errors, [
      'compose.override.yaml:5: services.web.depends_on.db lacks the key "condition". Add it.',
      'compose.override.yaml:6: services.web.command is a map, but must be empty or a string or a list.',
      'compose.yaml:4: services.web.enviroment is not a key of the Compose Specification. Write "environment", or begin an extension with "x-".',
      'compose.yaml:5: services.web.user is 1000, but must be a string. Put it in quotes.',
      'compose.yaml:7: services.web.volumes[0].type is "disk", but must be one of: bind, volume, tmpfs, cluster, npipe, image.',
    ]);
  });

  it('names the line of every other fault', () => {
    const faults: readonly (readonly [string, RegExp])[] = [
      ['image: b', /already set at compose.yaml:3/],
      ['user: a: b', /invalid YAML/],
      ['user: ${A:?ask the admin}', /A has no value \(ask the admin\)/],
      ['ports: ["80:http"]', /"80:http"/],
      ['mem_limit: much', /"much"/],
      ['volumes: ["data:/data"]', /undefined volume "data"/],
      ['depends_on: [web]', /web -> web/],
      ['extends: web', /cycle/],
      ['env_file: none.env', /none\.env/],
      ['extends: { file: "https://example.org/a.yaml", service: a }', /is remote/],
    ];
    for (const [key, message] of faults) {
      const errors = errorsOf({ 'compose.yaml': web(key) });
      assert.deepEqual(placesOf(errors), ['compose.yaml:4'], key);
      assert.match(errors[0]!, message);
    }
  });

  it('keeps the values of an invalid env file out of the message', () => {
    const [error] = errorsOf({ 'compose.yaml': web(), '.env': lines('A=1', 'B="hunter2') });
    assert.match(error!, /^\.env:2: /);
    assert.doesNotMatch(error!, /hunter2/);
  });

  it('refuses aliases that expand without bounds', () => {
    const levels = Array.from({ length: 30 }, (_, n) => `x-${n + 1}: &a${n + 1} [*a${n}, *a${n}]`);
    const errors = errorsOf({ 'compose.yaml': lines('x-0: &a0 a', ...levels) });
    assert.match(errors[0]!, /aliases expand/);
  });

  it('warns about everything that it ignores', () => {
    const { warnings } = read({
      'compose.yaml': `${web('user: $UNSET', 'volumes: ["./a:/a:readonly"]', 'command: a && b')}version: "3"`,
      'docker-compose.yml': '',
    });
    assert.deepEqual(placesOf(warnings).sort(), [
      '[command-cut] compose.yaml:6',
      '[file-ignored] docker-compose.yml:1',
      '[no-effect] compose.yaml:5',
      '[obsolete-key] compose.yaml:7',
      '[variable-unset] compose.yaml:4',
    ]);
  });

  it('keeps extensions, and lists what is not active', () => {
    const project = read({
      'compose.yaml': `${web('x-skein: { host: $HOST, zones: [], tls: false }')}${lines(
        '  debug: { image: a, profiles: [debug], volumes: ["data:/data"] }',
        'volumes: { data: }',
      )}`,
      '.env': 'HOST=shop.example.org',
    });
    const extension = { host: 'shop.example.org', zones: [], tls: false };
    assert.deepEqual(project.model.services['web']!['x-skein'], extension);
    assert.deepEqual(project.inactiveServices, ['debug']);
    assert.deepEqual(Object.keys(project.declaredVolumes), ['data']);
    assert.equal(project.model.volumes, undefined);
    assert.equal(project.environment['HOST'], 'shop.example.org');
  });

  it('keeps dates, long numbers and nested braces as they were written', () => {
    const text = web(
      'environment:',
      '  A: 2026-01-02',
      '  B: 12345678901234567890123',
      '  C: ${C:-{{.A}} b}',
    );
    assert.deepEqual(read({ 'compose.yaml': text }).model.services['web']!.environment, {
      A: '2026-01-02',
      B: '12345678901234567890123',
      C: '{{.A}} b',
    });
  });

  const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');
  const encodings: Readonly<Record<string, (text: string) => Uint8Array>> = {
    'UTF-8 with a BOM': (text) => Buffer.from(`\ufeff${text}`),
    'UTF-16 LE': utf16,
    'UTF-16 BE': (text) => utf16(text).swap16(),
    'Windows-1252': (text) => Buffer.from(text.replaceAll('€', '\x80'), 'latin1'),
    CRLF: (text) => Buffer.from(text.replaceAll('\n', '\r\n')),
    CR: (text) => Buffer.from(text.replaceAll('\n', '\r')),
  };
  for (const [name, encode] of Object.entries(encodings)) {
    it(`reads files in ${name}`, () => {
      const { model, locate } = read({
        'compose.yaml': encode(
          web('env_file: web.env', 'environment:', '  A: |', '    é€', '    $B'),
        ),
        '.env': encode(lines('B=ü€')),
        'web.env': encode(lines('C="ß', '€"', 'D=1')),
      });
      assert.deepEqual(model.services['web']!.environment, { A: 'é€\nü€\n', C: 'ß\n€', D: '1' });
      assert.equal(locate(['services', 'web', 'environment', 'D']), 'web.env:3');
    });
  }
});
