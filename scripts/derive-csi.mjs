// Derives actors/node/storage/csi/messages.generated.ts from the published description of the Container Storage Interface.
// Usage: node scripts/derive-csi.mjs CSI.proto > actors/node/storage/csi/messages.generated.ts && npx oxfmt
//   CSI.proto     csi.proto of the Go module github.com/container-storage-interface/spec
//
// Only the calls below are included. Peers make the Node calls; CSI drivers and their tests use the other calls too.

import { readFileSync } from 'node:fs';
import protobuf from 'protobufjs';

const CALLS = {
  Identity: 'GetPluginInfo GetPluginCapabilities Probe',
  Controller:
    'CreateVolume DeleteVolume ControllerPublishVolume ControllerUnpublishVolume ValidateVolumeCapabilities ListVolumes GetCapacity ControllerGetCapabilities CreateSnapshot DeleteSnapshot ListSnapshots ControllerExpandVolume',
  Node: 'NodeStageVolume NodeUnstageVolume NodePublishVolume NodeUnpublishVolume NodeGetVolumeStats NodeExpandVolume NodeGetCapabilities NodeGetInfo',
};

const SCALARS = { string: 'string', bool: 'boolean', int32: 'number', int64: 'number' };

/** The .proto file without its `extend` blocks, which declare custom options that do not affect the wire format. */
const text = readFileSync(process.argv[2], 'utf8').replaceAll(/^extend .*\{[^}]*\}/gm, '');
const { root } = protobuf.parse(text, { keepCase: false });
for (const known of ['timestamp', 'wrappers']) {
  root.addJSON(protobuf.common.get(`google/protobuf/${known}.proto`).nested);
}
root.resolveAll();
const published = root.lookup('csi.v1');

/** Flattens the name of a nested message into a unique top-level name. */
const nameOf = ({ fullName }) =>
  fullName.replace(/^\.(csi\.v1|google\.protobuf)\./, '').replaceAll('.', '');

const wanted = new Map();
const calls = [];
const queue = [];
for (const [service, names] of Object.entries(CALLS)) {
  for (const name of names.split(' ')) {
    const { resolvedRequestType: request, resolvedResponseType: response } =
      published.lookupService(service).methods[name];
    queue.push(request, response);
    calls.push({ name, service, request: nameOf(request), response: nameOf(response) });
  }
}
for (let type = queue.pop(); type !== undefined; type = queue.pop()) {
  if (wanted.has(nameOf(type))) continue;
  if (type.values !== undefined) {
    wanted.set(nameOf(type), { values: type.values });
    continue;
  }
  const fields = type.fieldsArray.map((field) => {
    field.resolve();
    if (field.resolvedType !== null) queue.push(field.resolvedType);
    const of = field.resolvedType === null ? field.type : nameOf(field.resolvedType);
    const rule = field.repeated ? { rule: 'repeated' } : {};
    const key = field.map ? { keyType: field.keyType } : {};
    return [field.name, { type: of, id: field.id, ...rule, ...key }];
  });
  const choices = type.oneofsArray.map(({ name, oneof }) => [name, { oneof }]);
  wanted.set(nameOf(type), {
    ...(choices.length > 0 && { oneofs: Object.fromEntries(choices) }),
    fields: Object.fromEntries(fields),
  });
}
const messages = [...wanted].sort(([a], [b]) => (a < b ? -1 : 1));

function fieldOf([name, { type, rule, keyType }], choices) {
  const one = SCALARS[type] ?? type;
  if (keyType !== undefined) return `  readonly ${name}: Readonly<Record<string, ${one}>>;`;
  if (rule === 'repeated') return `  readonly ${name}: readonly ${one}[];`;
  if (choices.includes(name)) return `  readonly ${name}?: ${one};`;
  return `  readonly ${name}: ${wanted.get(type)?.fields === undefined ? one : `${one} | null`};`;
}

const shapes = messages.map(([name, { fields, values, oneofs = {} }]) => {
  if (values !== undefined) {
    const words = Object.keys(values).map((value) => `'${value}'`);
    return `export type ${name} = ${words.join(' | ')};`;
  }
  const choices = Object.values(oneofs).flatMap(({ oneof }) => oneof);
  const lines = Object.entries(fields).map((field) => fieldOf(field, choices));
  return lines.length === 0
    ? `export type ${name} = Readonly<Record<string, never>>;`
    : `export interface ${name} {\n${lines.join('\n')}\n}`;
});

process.stdout
  .write(`// The Container Storage Interface messages that Skein uses. Written by scripts/derive-csi.mjs. Do not edit.

/** The message types by name, as protobufjs descriptors. */
export const CSI_MESSAGES = {
${messages.map(([name, shape]) => `  ${name}: ${JSON.stringify(shape)},`).join('\n')}
};

/** By name: service, request, response. */
export const CSI_CALLS = {
${calls.map(({ name, service, request, response }) => `  ${name}: ['${service}', '${request}', '${response}'],`).join('\n')}
} as const;

export interface CsiCalls {
${calls.map(({ name, request, response }) => `  readonly ${name}: { readonly request: ${request}; readonly response: ${response} };`).join('\n')}
}

${shapes.join('\n\n')}
`);
