// Manifest files as users have them: joined, with empty fields, or pasted from a web page.

import assert from 'node:assert/strict';
import { parseManifests } from '../../cli/objects/apply/manifests.ts';

const HEAD = 'apiVersion: v1\nkind: ConfigMap\n';
const named = (name: string): string => `${HEAD}metadata:\n  name: ${name}\n`;
const namesIn = (text: string | Uint8Array): readonly string[] =>
  parseManifests(text, 'file').map(({ kind, namespace, name }) => `${kind} ${namespace}/${name}`);

describe('a manifest file', () => {
  const joined =
    `\ufeff${named('a')}---\n\ufeff# b\n${named('b')}\ufeff---\n${named('c')}`.replaceAll(
      '\n',
      '\r\n',
    );
  for (const encoding of ['utf8', 'utf16le'] as const) {
    it(`may be joined from Windows files in ${encoding}`, () => {
      assert.deepEqual(namesIn(Buffer.from(joined, encoding)), [
        'ConfigMap /a',
        'ConfigMap /b',
        'ConfigMap /c',
      ]);
    });
  }

  it('may leave the namespace, a generated name or a list empty', () => {
    for (const empty of ['', 'null', '""']) {
      assert.deepEqual(namesIn(`${named('a')}  namespace: ${empty}\n`), ['ConfigMap /a']);
      assert.deepEqual(namesIn(`${named(empty)}  generateName: a-\n`), ['ConfigMap /']);
    }
    assert.deepEqual(namesIn('apiVersion: v1\nkind: List\nitems:\n'), []);
  });

  it('may be a list from the API, whose items name no kind', () => {
    const list = { apiVersion: 'v1', kind: 'ConfigMapList', items: [{ metadata: { name: 'a' } }] };
    assert.deepEqual(namesIn(JSON.stringify(list)), ['ConfigMap /a']);
  });

  it('may have fences and non-breaking spaces in its values', () => {
    assert.deepEqual(namesIn(`${named('a')}data:\n  a: |\n    \`\`\`\n    \u00a0b\n`), [
      'ConfigMap /a',
    ]);
  });

  for (const [what, text, cause] of [
    ['in a Markdown fence', `\`\`\`yaml\n${named('a')}\`\`\`\n`, /line 1 is a Markdown code fence/],
    ['before a closing fence', `${named('a')}\`\`\`\n`, /line 5 is a Markdown code fence/],
    [
      'with a non-breaking space after a key',
      named('a').replace(': ', ':\u00a0'),
      /line 1 has a non-breaking space/,
    ],
    [
      'with one after the last key',
      named('a').replace('name: ', 'name:\u00a0'),
      /line 4 has a non-breaking space/,
    ],
    [
      'indented with them',
      named('a').replace('  ', '\u00a0\u00a0'),
      /line 4 has a non-breaking space/,
    ],
  ] as const) {
    it(`${what} is refused with the cause`, () => assert.throws(() => namesIn(text), cause));
  }
});
