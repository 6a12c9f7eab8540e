// Objects as the schema has them, with values that are nearly right: they get past the first checks and into defaults, rules and columns.

import * as fc from 'fast-check';
import { schemaFields, type SchemaField } from '../../../actors/kinds/schema/schema.ts';

/** What fields of any kind refer to, compare and parse; and what looks like it. */
const TEXTS = [
  ...`TCP UDP ClusterIP None NodePort ExternalName LoadBalancer Always Never RollingUpdate Recreate OnDelete
    OrderedReady Indexed Forbid Foreground In Exists DoesNotExist Gt NoSchedule NoExecute DoNotSchedule Resource
    Prefix Ingress Egress IPv4 IPv6 FQDN True Immutable ReadWriteOnce 127.0.0.1 10.96.0.10 ::1 10.0.0.0/8
    10.0.0.1/33 fd00::/108 example.org 100m 1Gi -1 1e3 1.5 50% 101% @daily Europe/Paris a/b a.example/b web default
    main http 80 a=b $(X) Pod v1 apps/v1 Deployment pods cpu memory storage 2026-01-01T00:00:00Z kubernetes
    kubernetes.io/tls A_b -a __proto__ constructor ü .. /`.split(/\s+/),
  '',
  '*/5 * * * *',
  '\u0000',
  'a'.repeat(300),
];

const NUMBERS = [
  -(2 ** 31),
  -1,
  0,
  1,
  2,
  80,
  100,
  443,
  30_080,
  65_536,
  2 ** 31 - 1,
  2 ** 53,
] as const;

const text = fc.oneof({ weight: 9, arbitrary: fc.constantFrom(...TEXTS) }, fc.string());
const number = fc.oneof({ weight: 9, arbitrary: fc.constantFrom(...NUMBERS) }, fc.double());
const quantity = fc.oneof(
  fc.constantFrom('1', '100m', '1Gi', '0', '-1', '1.5', '9'.repeat(30), '1e400', 'x', ''),
  number,
);
const time = fc.constantFrom(
  '2026-01-01T00:00:00Z',
  '2026-01-01T00:00:00.123456Z',
  '',
  'now',
  null,
);

const SCALARS: Readonly<Record<string, fc.Arbitrary<unknown>>> = {
  string: text,
  boolean: fc.boolean(),
  int32: number,
  int64: number,
  float: number,
  'int-or-string': fc.oneof(text, number),
  quantity,
  time,
  microtime: time,
  bytes: fc.constantFrom('', 'eHl6', 'x', '====', 'LS0tLS0='),
  any: fc.jsonValue({ maxDepth: 2 }),
  'schema-or-boolean': fc.boolean(),
};

/** A value of the wrong type, or an empty one. */
const wrong = fc.constantFrom<unknown>(null, {}, [], '', 0, true, [null], [[]], { a: null }, 'x');

/** Levels of definitions below the one that is asked for; deeper ones are empty. */
const DEPTH = 4;

function fieldArbitrary({ type, shape }: SchemaField, depth: number): fc.Arbitrary<unknown> {
  const one = SCALARS[type] ?? definitionArbitrary(type, depth - 1);
  const right =
    shape === 'list'
      ? fc.array(one, { maxLength: 3 })
      : shape === 'map'
        ? fc.dictionary(text, one, { maxKeys: 3 })
        : one;
  return fc.oneof({ weight: 24, arbitrary: right }, wrong);
}

const made = new Map<string, fc.Arbitrary<unknown>>();

/** Some fields of the definition, such as `core.v1.PodSpec`; required ones mostly. */
export function definitionArbitrary(definition: string, depth = DEPTH): fc.Arbitrary<unknown> {
  const key = `${definition} ${depth}`;
  const known = made.get(key);
  if (known !== undefined) return known;
  const fields = [...(schemaFields(definition) ?? [])];
  const arbitrary =
    depth <= 0 || fields.length === 0
      ? fc.constant({})
      : fc
          .tuple(
            fc
              .shuffledSubarray(fields.filter(([, { required }]) => !required))
              .map((optional) => optional.slice(0, 4)),
            fc.subarray(fields.filter(([, { required }]) => required)),
            fc.integer({ min: 0, max: 9 }),
          )
          .chain(([optional, some, whole]) => {
            const required = whole === 0 ? some : fields.filter(([, field]) => field.required);
            const chosen = [...required, ...optional].map(
              ([name, field]) => [name, fieldArbitrary(field, depth)] as const,
            );
            return fc.record(Object.fromEntries(chosen));
          });
  made.set(key, arbitrary);
  return arbitrary;
}

/** A good value with one place of it, some levels down, replaced by what the schema has there. */
export function spoiled(good: unknown, definition: string): fc.Arbitrary<unknown> {
  const fields = schemaFields(definition);
  if (fields === undefined || typeof good !== 'object' || good === null) return wrong;
  return fc.constantFrom(...fields).chain(([name, field]) => {
    const old = (good as Readonly<Record<string, unknown>>)[name];
    const anew = fieldArbitrary(field, DEPTH);
    const within =
      schemaFields(field.type) === undefined || old === undefined || field.shape === 'map'
        ? anew
        : field.shape === 'list'
          ? spoiled((old as readonly unknown[])[0], field.type).map((item) => [item])
          : spoiled(old, field.type);
    return fc
      .oneof({ weight: 3, arbitrary: within }, anew)
      .map((value) => ({ ...good, [name]: value }));
  });
}
