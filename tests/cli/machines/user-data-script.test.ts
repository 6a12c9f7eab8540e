// The user data of ephemeral machines.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { parse } from 'yaml';
import { userDataOf } from '../../../cli/machines/user-data.ts';

const withFlags = (...flags: string[]): string =>
  userDataOf({
    peers: [{ api: 'https://[fd00::1]:6443', mesh: '[fd00::1]:7460' }],
    authority: 'PEM\n',
    token: 'id.SECRET.hash',
    downloadKey: 'id.KEY',
    flags,
  });

const filesOf = (text: string) =>
  (parse(text) as { write_files: { path: string; permissions: string; content: string }[] })
    .write_files;

describe('user data', () => {
  it('has the token only in a file for root', () => {
    const holders = filesOf(withFlags()).filter(({ content }) => content.includes('SECRET'));
    assert.deepEqual(
      holders.map(({ path, permissions }) => [path, permissions]),
      [['/run/skein-join/token', '0600']],
    );
  });

  it('is a template only if a flag has an expression', () => {
    assert.match(withFlags('--provider-id=none'), /^#cloud-config\n/);
    assert.doesNotMatch(withFlags(), /\{[{%#]/);
    assert.match(
      withFlags('--provider-id=a://{{ v1.instance_id }}'),
      /^## template: jinja\n#cloud-config\n/,
    );
  });

  it('passes flags as they are', () => {
    const flag = "--label=a=it's $(b)";
    const script = filesOf(withFlags(flag)).at(-1)!.content;
    execFileSync('sh', ['-n'], { input: script });
    const [, words] = /--token-file token (.*)/.exec(script)!;
    assert.equal(execFileSync('sh', ['-c', `printf %s ${words}`], { encoding: 'utf8' }), flag);
  });
});
