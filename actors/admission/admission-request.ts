// The admission request that webhooks and policies get before a write or a connection, and their refusals.

import type { Requester } from '../kinds/kind-definition.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import type { ServedKind } from '../kinds/served-kinds.ts';

export type Operation = 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT';

export interface GroupVersionKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** Receives what webhooks and policies report besides their verdict. */
export interface AdmissionObserver {
  readonly warn: (text: string) => void;
  /** For the audit log. */
  readonly annotate: (key: string, value: string) => void;
  /** Called before a webhook call, which may take a long time. */
  readonly waits: () => void;
}

export interface AdmissionRequest {
  readonly operation: Operation;
  /** The object's kind, in the API version in which the object is written. */
  readonly served: ServedKind;
  /** The subresource of the request; empty if the request is for the object itself. */
  readonly subresource: string;
  /** The kind of `object` and `old` if it is not the served kind, such as a Scale. */
  readonly other?: GroupVersionKind;
  readonly namespace: string;
  readonly name: string;
  readonly user: Requester;
  /** The request's options, such as CreateOptions; null for a CONNECT request. */
  readonly options: object | null;
  readonly isDryRun: boolean;
  /** The object as it would be stored; undefined for a deletion. */
  readonly object: KubernetesObject | undefined;
  readonly old: KubernetesObject | undefined;
  /** The deadline on the monotonic clock, after which no webhook is called. */
  readonly untilMs: number;
  readonly observer: AdmissionObserver;
}

/** The parts of a Kubernetes Status. */
export interface Refusal {
  readonly code: number;
  readonly reason: string;
  readonly message: string;
  readonly details?: object;
}

export const isRefusal = (result: object): result is Refusal =>
  'code' in result && 'message' in result;

const about = ({ served, name }: AdmissionRequest) => ({
  ...(name === '' ? {} : { name }),
  ...(served.names.group === '' ? {} : { group: served.names.group }),
  kind: served.names.plural,
});

/** A 403 whose message begins as in Kubernetes. */
export function forbidden(request: AdmissionRequest, why: string): Refusal {
  const { group, plural } = request.served.names;
  const resource = group === '' ? plural : `${plural}.${group}`;
  return {
    code: 403,
    reason: 'Forbidden',
    message: `${resource} ${JSON.stringify(request.name)} is forbidden: ${why}`,
    details: about(request),
  };
}

/** A 500: a required webhook or policy did not respond, or its response was invalid. */
export const internalError = (why: string): Refusal => ({
  code: 500,
  reason: 'InternalError',
  message: `Internal error occurred: ${why}`,
  details: { causes: [{ message: why }] },
});

const kindOf = ({ names }: ServedKind): GroupVersionKind => {
  const { group, version, kind } = names;
  return { group, version, kind };
};

const resourceOf = ({ names }: ServedKind) => {
  const { group, version, plural: resource } = names;
  return { group, version, resource };
};

/** The request's namespace. For a Namespace object, this is the object's own name. */
export const namespaceOf = ({ served, namespace, name }: AdmissionRequest): string =>
  served.id === 'Namespace' ? name : namespace;

/** The request as webhooks and policies see it, without the objects. `form` is the version that they asked for. */
export function describeRequest(request: AdmissionRequest, form: ServedKind) {
  const { served, subresource, other, user } = request;
  return {
    kind: other ?? kindOf(form),
    resource: resourceOf(form),
    subResource: subresource,
    requestKind: other ?? kindOf(served),
    requestResource: resourceOf(served),
    requestSubResource: subresource,
    name: request.name,
    namespace: namespaceOf(request),
    operation: request.operation,
    userInfo: {
      username: user.name,
      uid: user.uid ?? '',
      groups: user.groups,
      extra: user.extra ?? {},
    },
    dryRun: request.isDryRun,
    options: request.options,
  };
}
