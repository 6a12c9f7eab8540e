// The table of field effects is complete and correct, and users are warned about fields that have no effect.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EFFECTS, idleFieldsOf } from '../../../actors/kinds/effects/idle-fields.ts';
import { kindDefinition, kindNames } from '../../../actors/kinds/kind-table.ts';
import type { KubernetesObject } from '../../../actors/kinds/kinds.ts';
import { schemaFields } from '../../../actors/kinds/schema/schema.ts';

const common = ['apiVersion', 'kind', 'metadata', 'status'];
/** Every definition that users can write, and its fields that the table must cover. */
function reached(): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  const visit = (definition: string): void => {
    const fields = schemaFields(definition);
    if (fields === undefined || found.has(definition)) return;
    const isObject = fields.has('metadata');
    const names = [...fields.keys()].filter((name) => !isObject || !common.includes(name));
    const { nobody = {} } = EFFECTS[definition] ?? {};
    found.set(definition, names);
    for (const name of names) if (!(name in nobody)) visit(fields.get(name)!.type);
  };
  for (const kind of kindNames) visit(kindDefinition(kind).schema);
  return found;
}

const acted = (definition: string): readonly string[] =>
  Object.entries(EFFECTS[definition] ?? {}).flatMap(([room, fields]) =>
    room === 'nobody' ? Object.keys(fields) : (fields as string).split(' '),
  );

const sources = new Map<string, Set<string>>();
function wordsOf(room: string): Set<string> {
  const known = sources.get(room);
  if (known !== undefined) return known;
  const folder = join('actors', room);
  const texts = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.ts') && !/\.generated\.|^effects\//.test(name))
    .map((name) =>
      readFileSync(join(folder, name), 'utf8').replace(/^\s*(?:\/\/|\*|\/\*).*$/gm, ''),
    );
  const text = texts.join('\n');
  // Names that are no words stand in quotes.
  const quoted = [...text.matchAll(/'([$\w-]+)'/g)].map(([, name]) => name!);
  const words = new Set([...text.matchAll(/\b[A-Za-z]\w*/g)].map(([word]) => word).concat(quoted));
  sources.set(room, words);
  return words;
}

const idleIn = (kind: 'Deployment' | 'Ingress' | 'Pod', spec: object): readonly string[] =>
  idleFieldsOf(kind, { metadata: { name: 'a' }, spec } as KubernetesObject);

const PAGE = 'docs/reference/kubernetes.md';
/** The rows between the head of its table and the next heading. */
const SECTION = /(## Fields without effect\n[\s\S]*?\|---\|---\|\n)((?:\|.*\n)*)/;

/** What the page says of them: one row for all fields with the same consequence. */
function idleRows(): string {
  const rows = new Map<string, Map<string, string[]>>();
  for (const [definition, { nobody = {} }] of Object.entries(EFFECTS)) {
    const holder = definition.split('.').at(-1)!;
    for (const [field, { instead, unless = [] }] of Object.entries(nobody)) {
      const values = unless.filter((value) => typeof value !== 'object').join(', ');
      const row = rows.get(instead) ?? new Map<string, string[]>();
      const name = `\`${field}\`${values === '' ? '' : ` other than ${values}`}`;
      rows.set(instead, row.set(holder, [...(row.get(holder) ?? []), name]));
    }
  }
  const named = (row: ReadonlyMap<string, readonly string[]>): string =>
    [...row].map(([holder, names]) => `${holder}: ${names.join(', ')}`).join('; ');
  return [...rows].map(([instead, row]) => `| ${named(row)} | ${instead} |\n`).join('');
}

describe('fields without effect', () => {
  it('are known: the table answers for every field that a user can set, and for no other', () => {
    const all = reached();
    const wanted = [...all].map(([definition, names]) => [definition, [...names].sort()]);
    const answered = [...all.keys()].map((definition) => [
      definition,
      [...acted(definition)].sort(),
    ]);
    assert.deepEqual(Object.fromEntries(answered), Object.fromEntries(wanted));
    assert.deepEqual(
      Object.keys(EFFECTS).filter((definition) => !all.has(definition)),
      [],
      'definitions that nothing leads to',
    );
  });

  it('are complete: the code that the table names for a field mentions that field', () => {
    const unknown = Object.entries(EFFECTS).flatMap(([definition, effects]) =>
      Object.entries(effects)
        .filter(([room]) => room !== 'nobody' && room !== 'clients')
        .flatMap(([room, fields]) =>
          (fields as string)
            .split(' ')
            .filter((name) => !wordsOf(room).has(name))
            .map((name) => `${definition}.${name} is unknown to actors/${room}`),
        ),
    );
    assert.deepEqual(unknown, []);
  });

  it('are reported with their path and what happens instead', () => {
    const resource = { apiGroup: 'example.org', kind: 'Bucket', name: 'a' };
    assert.deepEqual(idleIn('Ingress', { defaultBackend: { resource } }), [
      'spec.defaultBackend.resource has no effect in this cluster: requests are answered with 503: specify a Service',
    ]);
    const volumes = [
      { name: 'a', emptyDir: {} },
      { name: 'b', glusterfs: { endpoints: 's', path: '/' } },
    ];
    const template = { spec: { containers: [{ name: 'a', image: 'a' }], volumes } };
    assert.deepEqual(
      idleIn('Deployment', { selector: {}, template }).map((text) => text.split(' ')[0]),
      ['spec.template.spec.volumes[1].glusterfs'],
    );
  });

  it('are listed for users', () => {
    const page = readFileSync(PAGE, 'utf8');
    if (process.env['SKEIN_REGENERATE'] === '1') {
      writeFileSync(
        PAGE,
        page.replace(SECTION, (_, head: string) => head + idleRows()),
      );
      return;
    }
    const remedy = `run this test with SKEIN_REGENERATE=1 to write them into ${PAGE}`;
    assert.equal(SECTION.exec(page)?.[2], idleRows(), remedy);
  });

  it('are none in what most people write', () => {
    const plain = { containers: [{ name: 'a', image: 'a', ports: [{ containerPort: 80 }] }] };
    assert.deepEqual(idleIn('Pod', plain), []);
  });
});
