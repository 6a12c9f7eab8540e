// Every command in the documentation and the help can be pasted into an interactive bash or zsh, and means the same in
// both. The shells parse each command and expand its words, but run none.

import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { readFileSync, symlinkSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { commands } from '../cli/command-table.ts';
import { documents, filesBelow } from './all-documents.ts';
import { temporaryDirectory } from './e2e/cluster.ts';
import { skipBecause } from './skip-because.ts';

/** With their defaults, as after a new installation. */
const SHELLS = {
  bash: ['--norc', '--noprofile', '--noediting', '-i'],
  zsh: ['-f', '-i', '+o', 'zle'],
} as const;

interface Pasted {
  readonly at: string;
  readonly command: string;
}

const PROGRAMS = String.raw`(?:sudo|skein|kubectl|helm|npm|npx|docker|curl|export|echo|cp|git) `;
const FENCED = /^ *```(\w*)\n([^]*?)^ *```/gm;
const PROMPT = /^(?:[\w,]*[$#]) /;

const linesOf = (block: string): readonly string[] =>
  block
    .replaceAll(/ <<'?(\w+)'?\n[^]*?^ *\1$/gm, '')
    .split(/(?<![\\|])\n/)
    .map((line) => line.trim())
    .filter((line) => line !== '');

/** In a block with output, the commands follow a prompt. Elsewhere, a known program marks a block of commands. */
function commandsOfBlock(language: string, block: string): readonly string[] {
  const lines = linesOf(block);
  if (language === 'console' || lines[0]?.startsWith('$ ') === true)
    return lines.filter((line) => PROMPT.test(line)).map((line) => line.replace(PROMPT, ''));
  const hasCommands = language === '' && lines.some((line) => RegExp(`^${PROGRAMS}`).test(line));
  return language === 'sh' || hasCommands ? lines : [];
}

function commandsOfPage(text: string): readonly string[] {
  const prose = text.replace(FENCED, '').replaceAll(/^- Usage: .*/gm, '');
  const inline = [...prose.matchAll(/`([^`]+)`/g)]
    .map(([, code]) => code!.replaceAll(/\n */g, ' ').replaceAll('\\|', '|'))
    .filter((code) => RegExp(`^${PROGRAMS}`).test(code));
  return [
    ...[...text.matchAll(FENCED)].flatMap(([, language, block]) =>
      commandsOfBlock(language!, block!),
    ),
    ...(prose.match(/(?<=\n\n)(?: {4}.*\n)+/g) ?? []).flatMap((block) =>
      commandsOfBlock('', block),
    ),
    ...inline,
  ];
}

const commandsOfManifest = (text: string): readonly string[] =>
  text.match(RegExp(`(?<=^# {2,})${PROGRAMS}.*`, 'gm')) ?? [];

const documentedCommands = (): readonly Pasted[] => [
  ...documents.flatMap(({ path: at, text }) =>
    commandsOfPage(text).map((command) => ({ at, command })),
  ),
  ...filesBelow('examples')
    .filter((path) => path.endsWith('.yaml'))
    .flatMap((at) =>
      commandsOfManifest(readFileSync(at, 'utf8')).map((command) => ({ at, command })),
    ),
];

const QUOTED = String.raw`'[^']*'|"(?:\$\([^)]*\)|\\.|[^"])*"|\$\([^)]*\)|\\[^]`;
const BETWEEN_OPERATORS = RegExp(`(?:${QUOTED}|[^|&;<>()])+`, 'g');
const ASSIGNMENTS = RegExp(String.raw`^\s*(?:\w+=(?:${QUOTED}|\S)*(?:\s+|$))*`);

/** Parses the whole command as a function that is never called. Its words go to `words`, without pipes or redirections. */
function probeOf({ command }: Pasted, index: number): string {
  const parts = command
    .match(BETWEEN_OPERATORS)!
    .map((part) => part.replace(ASSIGNMENTS, (assignments) => `${assignments} words ${index} `));
  return [`unused() { ${command}\n} && words ${index} parsed`, ...parts].join('\n');
}

/** What the shell prints for each command. No program is in its PATH, so a substitution runs none either. */
async function expand(
  shell: keyof typeof SHELLS,
  all: readonly Pasted[],
  home: string,
): Promise<readonly (readonly string[])[]> {
  // Without a session of its own, an interactive shell would take the terminal.
  const child = spawn(shell, SHELLS[shell], {
    cwd: home,
    env: { HOME: home, PATH: process.env['PATH'] },
    detached: true,
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  const start = `PATH=/nonexistent; words() { printf '<%s>' "$@"; echo; }`;
  child.stdin.end(`${[start, ...all.map(probeOf)].join('\n')}\n`);
  const lines = (await readText(child.stdout)).split('\n');
  return all.map((_, index) => lines.filter((line) => line.startsWith(`<${index}>`)));
}

async function findUnpasteable(all: readonly Pasted[]): Promise<readonly string[]> {
  const { path: home, remove } = temporaryDirectory();
  // A pattern is fine if it matches files of the project.
  symlinkSync(resolve('docs'), join(home, 'docs'));
  const [bash, zsh] = await Promise.all([
    expand('bash', all, home),
    expand('zsh', all, home),
  ]).finally(remove);
  const isFine = ({ command }: Pasted, index: number): boolean =>
    !/<[\w-]+>/.test(command.replaceAll(RegExp(QUOTED, 'g'), '')) &&
    bash[index]!.length === 1 + command.match(BETWEEN_OPERATORS)!.length &&
    bash[index]!.join() === zsh[index]!.join();
  return all
    .filter((one, index) => !isFine(one, index))
    .map(({ at, command }) => `${at}: ${command}`);
}

describe('a command that is pasted into bash or zsh', () => {
  before(function () {
    const missing = Object.keys(SHELLS).find((shell) => spawnSync(shell, ['--version']).error);
    skipBecause(this, 'bash and zsh', missing && `${missing} is not installed`);
  });

  it('is refused here if it has a comment, a pattern, a placeholder or another trap', async () => {
    const traps = [
      'npm start # starts the demo',
      '# a remark',
      'curl https://example.org/?page=2',
      'skein get pods -o jsonpath={.items[0].metadata.name}',
      'skein upgrade apply skein-*.tar.gz',
      'skein logs <pod> --follow',
      'skein label node =m1',
      'echo "done!now"',
      'skein query sum(up)',
      'skein up --data=x KUBECONFIG=~/config',
    ];
    const fine = [
      "skein query 'rate(x[5m])' | tee out > /nonexistent/file",
      'A=~/x skein "$(date)"',
    ];
    const all = [...traps, ...fine].map((command) => ({ at: 'test', command }));
    assert.deepEqual(
      await findUnpasteable(all),
      traps.map((command) => `test: ${command}`),
    );
  });

  it('has the same words in both, if it is from the documentation', async () => {
    const all = documentedCommands();
    assert.ok(all.length > 1_000, `only ${all.length} commands were found`);
    assert.deepEqual(await findUnpasteable(all), []);
  });

  it('has the same words in both, if it is an example of the help', async () => {
    const all = commands
      // Each of its examples is for one shell.
      .filter(({ name }) => name !== 'completion')
      .flatMap(({ name, examples = [] }) => examples.map((command) => ({ at: name, command })));
    assert.deepEqual(await findUnpasteable(all), []);
  });
});
