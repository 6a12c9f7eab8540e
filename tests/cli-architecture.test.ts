// The design of cli/ as a test: the direction of imports, thin commands, the typed client, and one way to wait.

import { deepEqual } from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';

const PLUMBING = ['shell', 'client', 'output', 'start'];
/** Each may import the plumbing, and the features before it. */
const FEATURES = [
  'objects',
  'workloads',
  'images',
  'access',
  'network',
  'zones',
  'storage',
  'backups',
  'health',
  'machines',
  'compose',
  'dashboard',
];
const TABLES = ['cli/command-table.ts', 'cli/frequent-commands.ts'];

const files = readdirSync('cli', { recursive: true, encoding: 'utf8' })
  .filter((name) => /\.tsx?$/.test(name))
  .map((name) => join('cli', name))
  .sort();
const texts = new Map(files.map((file) => [file, readFileSync(file, 'utf8')]));

const imports = [...texts].flatMap(([from, text]) =>
  [...text.matchAll(/ from '(\.[^']+)';$/gm)]
    .map(([, path = '']) => ({ from, to: normalize(join(dirname(from), path)) }))
    .filter(({ to }) => to.startsWith('cli/')),
);
const arrow = ({ from, to }: (typeof imports)[number]): string => `${from} -> ${to}`;

const folderOf = (file: string): string | undefined => /^cli\/([^/]+)\//.exec(file)?.[1];
const isCommand = (file: string): boolean => file.includes('/commands/');
/** The dashboard runs in a browser, apart from its commands. */
const isForBrowser = (file: string): boolean => folderOf(file) === 'dashboard' && !isCommand(file);

const filesWith = (pattern: RegExp): readonly string[] =>
  files.filter((file) => !isForBrowser(file) && pattern.test(texts.get(file) ?? ''));

describe('the command line', () => {
  it('has a folder for each feature, above the plumbing', () => {
    const folders = new Set(files.flatMap((file) => folderOf(file) ?? []));
    deepEqual([...folders].sort(), [...PLUMBING, ...FEATURES].sort());
    const rank = (file: string): number => FEATURES.indexOf(folderOf(file) ?? '');
    const upward = imports.filter(
      ({ from, to }) => folderOf(from) !== undefined && rank(to) > rank(from),
    );
    deepEqual(upward.map(arrow), []);
  });

  it('lets only the tables import commands', () => {
    deepEqual(
      imports.filter(({ from, to }) => isCommand(to) && !TABLES.includes(from)).map(arrow),
      [],
    );
  });

  it('shows the command line only to commands, and to files of flags', () => {
    const mayParse = (file: string): boolean =>
      isCommand(file) ||
      file.endsWith('-flags.ts') ||
      ['shell', undefined].includes(folderOf(file));
    deepEqual(
      filesWith(/\bInvocation\b/).filter((file) => !mayParse(file)),
      [],
    );
  });

  it('names resources, and not their paths', () => {
    const withPaths = filesWith(/['`]\/(api\/v1|apis\/[a-z])/);
    deepEqual(
      withPaths.filter((file) => folderOf(file) !== 'client'),
      [],
    );
  });

  it('waits for the cluster only through client/', () => {
    /** These wait for this machine: a package manager, an engine, systemd, or a lock file. */
    const local = [
      'cli/access/oidc-login.ts',
      'cli/machines/service/node-setup.ts',
      'cli/machines/service/package-installer.ts',
      'cli/machines/service/supervised-upgrade.ts',
    ];
    const sleeping = filesWith(/\bawait delay\(|node:timers/);
    deepEqual(
      sleeping.filter((file) => folderOf(file) !== 'client'),
      local,
    );
  });
});
