// Looks up the generated table of Kubernetes' protobuf messages.

import { MESSAGES } from './messages.generated.ts';

export const PROTOBUF_TYPE = 'application/vnd.kubernetes.protobuf';

export interface MessageField {
  /** The name in JSON; undefined when the fields belong to the outer message. */
  readonly name: string | undefined;
  /** A scalar type, a special form, or the name of a message. */
  readonly type: string;
  readonly shape: 'one' | 'list' | 'map';
  /** Whether a zero value means that the field is missing. */
  readonly omitsZero: boolean;
}

/** The fields by number. */
export type MessageFields = ReadonlyMap<number, MessageField>;

const parsed = new Map<string, MessageFields>();

/** The fields of a message such as `core.v1.PodSpec`; undefined for scalars and unknown names. */
export function messageFields(message: string): MessageFields | undefined {
  const known = parsed.get(message);
  if (known !== undefined) return known;
  const text = Object.hasOwn(MESSAGES, message) ? MESSAGES[message] : listOf(message);
  if (text === undefined) return undefined;
  const fields = new Map(text === '' ? [] : text.split(', ').map(parseField));
  parsed.set(message, fields);
  return fields;
}

/** All list messages have the same shape, which scripts/derive-protobuf.mjs verifies, so the table omits them. */
function listOf(message: string): string | undefined {
  const item = message.replace(/List$/, '');
  if (item === message || MESSAGES[item]?.startsWith('metadata 1 meta.v1.ObjectMeta') !== true) {
    return undefined;
  }
  return `metadata 1 meta.v1.ListMeta, items 2 ${item}[]`;
}

/** Parses the notation that scripts/derive-protobuf.mjs explains. */
function parseField(text: string): readonly [number, MessageField] {
  const [, name, number, type, shape, mark] = /^(\S+) (\d+) (.+?)(\[\]|\{\})?(\?)?$/.exec(text)!;
  return [
    Number(number),
    {
      name: name === '.' ? undefined : name!,
      type: type!,
      shape: shape === '[]' ? 'list' : shape === '{}' ? 'map' : 'one',
      omitsZero: mark === '?',
    },
  ];
}

/** Matches the API groups that have protobuf messages: groups without a dot, and Kubernetes' own groups. */
const GROUP = /^([a-z]+)(\.k8s\.io|\.authorization\.k8s\.io|\.apiserver\.k8s\.io)?$/;

/** Kinds of `v1` that are not stored objects. */
const SHARED: ReadonlySet<string> = new Set([
  'APIGroup',
  'APIGroupList',
  'APIResourceList',
  'APIVersions',
  'Status',
]);

/** The name of a kind's protobuf message; undefined for kinds without a message, such as custom kinds. */
export function messageOfKind(apiVersion: string, kind: string): string | undefined {
  const isShared = apiVersion === 'v1' && SHARED.has(kind);
  if (isShared || kind === 'DeleteOptions') return `meta.v1.${kind}`;
  const [group, version] = apiVersion.includes('/')
    ? apiVersion.split('/', 2)
    : ['core', apiVersion];
  const message = `${GROUP.exec(group!)?.[1] ?? ''}.${version}.${kind}`;
  return messageFields(message) === undefined ? undefined : message;
}
