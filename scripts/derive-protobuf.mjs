// Derives actors/api/protobuf/messages.generated.ts from published facts about Kubernetes' protobuf form.
// Usage: node scripts/derive-protobuf.mjs PROTOBUF_FIELDS.json K8S_IO_DIRECTORY > actors/api/protobuf/messages.generated.ts
//   PROTOBUF_FIELDS.json   by message, by field: [number, type]
//   K8S_IO_DIRECTORY       holds api/, apimachinery/, apiextensions-apiserver/ and kube-aggregator/, Kubernetes' Go
//                          types, which give the fields' names in JSON and show which fields are pointers
//
// A message is written as its fields, separated by `, `; a field is `name number type[shape][?]`.
//   name    the name in JSON; `.` for an embedded message whose fields are inlined into its parent
//   type    string, bool, int32, int64, double, bytes, a special form (time microtime quantity int-or-string json
//           strings), or a message; strings is a message that is a list of strings
//   Messages with a custom JSON form keep the protobuf names of their fields.
//   shape   `[]` a list, `{}` a map from strings
//   ?       the zero value means unset: protobuf writers always write it, and JSON omits it

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The API packages whose kinds are served, now or soon. The messages that these kinds refer to are included too. */
const PACKAGES = new Set(
  [
    'admissionregistration.v1 apiextensions.v1 apiregistration.v1 apps.v1 authentication.v1 authorization.v1',
    'autoscaling.v1 autoscaling.v2 batch.v1 certificates.v1 coordination.v1 core.v1 discovery.v1 events.v1',
    'flowcontrol.v1 networking.v1 node.v1 policy.v1 rbac.v1 resource.v1 scheduling.v1 storage.v1 storagemigration.v1',
  ]
    .join(' ')
    .split(' '),
);

const SPECIAL = {
  'api.resource.Quantity': 'quantity',
  'util.intstr.IntOrString': 'int-or-string',
  'meta.v1.Time': 'time',
  'meta.v1.MicroTime': 'microtime',
  'meta.v1.FieldsV1': 'json',
  'apiextensions.v1.JSON': 'json',
  'pkg.runtime.RawExtension': 'json',
};

/** Messages that requests and responses contain besides objects. Clients expect them in `v1` and `meta.k8s.io/v1`. */
const SHARED = [
  'k8s.io.apimachinery.pkg.apis.meta.v1.APIGroup',
  'k8s.io.apimachinery.pkg.apis.meta.v1.APIGroupList',
  'k8s.io.apimachinery.pkg.apis.meta.v1.APIResourceList',
  'k8s.io.apimachinery.pkg.apis.meta.v1.APIVersions',
  'k8s.io.apimachinery.pkg.apis.meta.v1.DeleteOptions',
  'k8s.io.apimachinery.pkg.apis.meta.v1.PartialObjectMetadata',
  'k8s.io.apimachinery.pkg.apis.meta.v1.Status',
  'k8s.io.api.apidiscovery.v2.APIGroupDiscoveryList',
  'k8s.io.api.apidiscovery.v2beta1.APIGroupDiscoveryList',
];

const SCALARS = new Set(['string', 'bool', 'int32', 'int64', 'double', 'bytes']);

const shortName = (name) => name.split('.').slice(-3).join('.');
const packageOf = (name) => name.slice(0, name.lastIndexOf('.'));

/** For each Go type and protobuf field number: the field's JSON name, whether it is a pointer, and `omitempty`. */
function readGoTypes(directory) {
  const types = new Map();
  let fields;
  for (const name of readdirSync(directory).filter((file) => file.endsWith('.go'))) {
    for (const line of readFileSync(join(directory, name), 'utf8').split('\n')) {
      const start = /^type (\w+) struct/.exec(line);
      if (start !== null) types.set(start[1], (fields = new Map()));
      else if (line === '}') fields = undefined;
      const field = /^\t(?:\w+ +)?(\*?)\S+ +`(.*)`/.exec(line);
      const number = /protobuf:"\w+,(\d+),/.exec(field?.[2] ?? '');
      if (fields === undefined || number === null) continue;
      const inProtobuf = /protobuf:"[^"]*name=(\w+)/.exec(field[2])?.[1];
      const [json, ...options] = (/json:"([^"]*)"/.exec(field[2])?.[1] ?? inProtobuf).split(',');
      fields.set(Number(number[1]), {
        json,
        pointer: field[1] === '*',
        omitempty: options.includes('omitempty'),
      });
    }
  }
  return types;
}

function main(fieldsPath, goPath) {
  const published = JSON.parse(readFileSync(fieldsPath, 'utf8'));
  const goTypes = new Map();
  const goOf = (message) => {
    const directory = packageOf(message)
      .replace(/^k8s\.io\./, '')
      .replaceAll('.', '/')
      .replaceAll('_', '-');
    if (!goTypes.has(directory)) goTypes.set(directory, readGoTypes(join(goPath, directory)));
    return goTypes.get(directory).get(message.slice(message.lastIndexOf('.') + 1));
  };
  const isKind = (message) =>
    PACKAGES.has(packageOf(shortName(message))) &&
    (published[message].metadata?.[1] ?? '').endsWith('.ObjectMeta');
  const queue = Object.keys(published).filter(isKind);
  for (const kind of queue) checkList(published, `${kind}List`);
  queue.push(...SHARED);
  const wanted = new Map();
  for (let name = queue.pop(); name !== undefined; name = queue.pop()) {
    if (wanted.has(shortName(name))) continue;
    const refer = (reference) => queue.push(reference);
    wanted.set(shortName(name), describe(name, published, goOf, refer));
  }
  process.stdout.write(print(wanted));
}

/** Checks that a List message has the standard fields, so that the generated table need not contain any List. */
function checkList(published, name) {
  const { metadata, items, ...more } = published[name] ?? { metadata: [1], items: [2] };
  if (metadata[0] !== 1 || items[0] !== 2 || Object.keys(more).length > 0) {
    throw new Error(`${name} is a non-standard list: handle it in actors/api/protobuf/encode.ts`);
  }
}

function describe(message, published, goOf, refer) {
  const go = goOf(message);
  if (go === undefined) throw new Error(`no Go type for ${message}`);
  return Object.entries(published[message]).map(([name, [number, text]]) => {
    const known = go.get(number);
    if (known === undefined) throw new Error(`no Go field for ${message}.${name} (${number})`);
    const { type, shape } = typeOf(text, message, published, goOf, refer);
    const isValue = shape === '' && (SCALARS.has(type) || type === 'int-or-string');
    const mark = isValue && known.omitempty && !known.pointer ? '?' : '';
    return `${known.json === '' ? '.' : known.json} ${number} ${type}${shape}${mark}`;
  });
}

function typeOf(text, message, published, goOf, refer) {
  const [, repeated, values, one] = /^(repeated )?(?:map<string,(.+)>|(.+))$/.exec(text);
  const shape = repeated === undefined ? (values === undefined ? '' : '{}') : '[]';
  const given = values ?? one;
  if (SCALARS.has(given)) return { type: given, shape };
  const name = given.startsWith('.') ? given.slice(1) : `${packageOf(message)}.${given}`;
  if (SPECIAL[shortName(name)] !== undefined) return { type: SPECIAL[shortName(name)], shape };
  if (published[name] === undefined) throw new Error(`${message} uses unknown message ${name}`);
  if (goOf(name) === undefined) return { type: 'strings', shape };
  refer(name);
  return { type: shortName(name), shape };
}

function print(wanted) {
  const names = [...wanted.keys()].sort((left, right) => (left < right ? -1 : 1));
  return [
    "// The fields of Kubernetes' protobuf messages that requests and answers may hold.\n",
    '// Written by scripts/derive-protobuf.mjs, where the notation is explained. Do not edit.\n\n',
    'export const MESSAGES: Readonly<Record<string, string>> = {\n',
    ...names.map((name) => `  '${name}':\n    '${wanted.get(name).join(', ')}',\n`),
    '};\n',
  ].join('');
}

const [fieldsPath, goPath] = process.argv.slice(2);
if (goPath === undefined) {
  process.stderr.write(
    'usage: node scripts/derive-protobuf.mjs PROTOBUF_FIELDS.json K8S_IO_DIRECTORY > messages.generated.ts\n',
  );
  process.exitCode = 2;
} else {
  main(fieldsPath, goPath);
}
