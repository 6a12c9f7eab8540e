// Derives actors/node/containers/cri/messages.generated.ts from the published description of CRI v1.
// Usage: node scripts/derive-cri.mjs CRI_V1.json > actors/node/containers/cri/messages.generated.ts && npx oxfmt
//   CRI_V1.json   the interface as protobufjs writes it: `pbjs -t json api.proto`
//
// Only the calls below are included, without the message fields that Skein never reads or writes. Field names are
// converted to camelCase, which is safe because the wire format uses field numbers.

import { readFileSync } from 'node:fs';

const CALLS = {
  RuntimeService:
    'Version Status RunPodSandbox StopPodSandbox RemovePodSandbox PodSandboxStatus ListPodSandbox CreateContainer StartContainer StopContainer UpdateContainerResources RemoveContainer ListContainers ContainerStatus ReopenContainerLog ExecSync Exec Attach PortForward ListContainerStats GetContainerEvents RuntimeConfig',
  ImageService: 'ListImages ImageStatus PullImage RemoveImage ImageFsInfo',
};

/** Messages that Skein does not use; fields of these types are left out. */
const UNUSED = new Set(
  'WindowsPodSandboxConfig WindowsContainerConfig WindowsContainerResources HugepageLimit PsiStats SwapUsage IoUsage ContainerUser ContainerResources'.split(
    ' ',
  ),
);
/** Unused fields of messages that Skein does use. */
const UNUSED_FIELDS = new Set(
  'LinuxSandboxSecurityContext.seccomp_profile_path LinuxContainerSecurityContext.seccomp_profile_path LinuxContainerSecurityContext.apparmor_profile PullImageRequest.sandbox_config Mount.mount_options Mount.recursive_read_only'.split(
    ' ',
  ),
);

const SCALARS = {
  string: 'string',
  bool: 'boolean',
  bytes: 'Uint8Array',
  int32: 'number',
  uint32: 'number',
  int64: 'number',
  uint64: 'number',
};

const camel = (name) => name.replace(/_([a-z0-9])/g, (_, letter) => letter.toUpperCase());

const published = JSON.parse(readFileSync(process.argv[2], 'utf8')).nested.runtime.nested.v1.nested;
/** Finds a message or enum by name, including types nested in the message `within`. */
const find = (name, within) => published[within]?.nested?.[name] ?? published[name];

const wanted = new Map();
const services = {};
const queue = [];
for (const [service, calls] of Object.entries(CALLS)) {
  const methods = {};
  for (const call of calls.split(' ')) {
    methods[call] = published[service].methods[call];
    queue.push([methods[call].requestType], [methods[call].responseType]);
  }
  services[service] = { methods };
}
for (let next = queue.pop(); next !== undefined; next = queue.pop()) {
  const [name, within] = next;
  if (wanted.has(name)) continue;
  const type = find(name, within);
  if (type.values !== undefined) {
    const values = Object.entries(type.values).filter(([key]) => !/^\d+$/.test(key));
    wanted.set(name, { values: Object.fromEntries(values) });
    continue;
  }
  const fields = Object.entries(type.fields ?? {}).filter(
    ([field, { type: of }]) => !UNUSED.has(of) && !UNUSED_FIELDS.has(`${name}.${field}`),
  );
  wanted.set(name, {
    fields: Object.fromEntries(
      fields.map(([field, { type: of, id, rule, keyType }]) => {
        if (!(of in SCALARS)) queue.push([of, name]);
        return [camel(field), { type: of, id, ...(rule && { rule }), ...(keyType && { keyType }) }];
      }),
    ),
  });
}

const messages = Object.fromEntries([...wanted].sort(([a], [b]) => (a < b ? -1 : 1)));

function typeOf({ type, rule, keyType }) {
  const one = SCALARS[type] ?? type;
  if (keyType !== undefined) return `Readonly<Record<string, ${one}>>`;
  if (rule === 'repeated') return `readonly ${one}[]`;
  const isMessage = messages[type]?.fields !== undefined;
  return isMessage ? `${one} | null` : one;
}

const shapes = Object.entries(messages).map(([name, { fields, values }]) => {
  if (values !== undefined) {
    return `export type ${name} = ${Object.keys(values)
      .map((value) => `'${value}'`)
      .join(' | ')};`;
  }
  const lines = Object.entries(fields).map(([field, of]) => `  readonly ${field}: ${typeOf(of)};`);
  return lines.length === 0
    ? `export type ${name} = Readonly<Record<string, never>>;`
    : `export interface ${name} {\n${lines.join('\n')}\n}`;
});
const calls = Object.values(services).flatMap(({ methods }) =>
  Object.entries(methods).map(
    ([call, { requestType, responseType }]) =>
      `  readonly ${call}: { readonly request: ${requestType}; readonly response: ${responseType} };`,
  ),
);

process.stdout
  .write(`// The CRI v1 messages that Skein uses. Written by scripts/derive-cri.mjs. Do not edit.

/** The message types by name, as protobufjs descriptors. */
export const CRI_MESSAGES = {
${Object.entries(messages)
  .map(([name, shape]) => `  ${name}: ${JSON.stringify(shape)},`)
  .join('\n')}
};

/** By name: service, request, response. */
export const CRI_CALLS = {
${Object.entries(services)
  .flatMap(([service, { methods }]) =>
    Object.entries(methods).map(
      ([call, { requestType, responseType }]) =>
        `  ${call}: ['${service}', '${requestType}', '${responseType}'],`,
    ),
  )
  .join('\n')}
} as const;

export interface CriCalls {
${calls.join('\n')}
}

${shapes.join('\n\n')}
`);
