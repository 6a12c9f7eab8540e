// Alerts and silences: their order and state, and the requests that create and end a silence.

import type { RemedyRequest, Subject } from '../../actors/objects/health/finding.ts';
import type { AnyObject } from './objects.ts';

export const SILENCES_PATH = '/apis/skein.dev/v1/alertsilences';

/** An object of kind Alert in skein.dev/v1. Its `spec` names the subject. */
export interface Alert extends AnyObject {
  readonly spec: Subject & {
    readonly rule: string;
    readonly severity: string;
    readonly title: string;
    readonly why?: string;
  };
  readonly status: {
    readonly state: 'firing' | 'recovering';
    readonly since: string;
    readonly told: readonly { readonly receiver: string; readonly at: string }[];
    readonly partOf?: string;
    readonly silencedBy?: string;
  };
}

/** The alerts that a silence matches. A field that is empty or absent matches all. */
export interface SilenceScope {
  readonly rule?: string;
  readonly name?: string;
  readonly selector?: string;
  /** Set for a silence that an editor of this namespace may create. */
  readonly namespace?: string;
}

export interface Silence extends AnyObject {
  readonly spec: SilenceScope & { readonly until: string; readonly why: string };
  readonly status: { readonly by: string };
}

const STATES = ['firing', 'silenced', 'recovering'] as const;

export function alertState({ status }: Alert): (typeof STATES)[number] {
  if (status.state === 'recovering') return status.state;
  return status.silencedBy === undefined ? 'firing' : 'silenced';
}

/** Firing alerts first, then the most severe, then the newest. */
export const sortedAlerts = (alerts: readonly Alert[]): readonly Alert[] =>
  alerts.toSorted(
    (a, b) =>
      STATES.indexOf(alertState(a)) - STATES.indexOf(alertState(b)) ||
      Number(b.spec.severity === 'critical') - Number(a.spec.severity === 'critical') ||
      b.status.since.localeCompare(a.status.since),
  );

/** Matches this alert, and none about an object of the same name in another namespace. */
export const scopeOf = ({ spec: { rule, name, namespace } }: Alert): SilenceScope => ({
  rule,
  name,
  selector: namespace === '' ? '' : `namespace=${namespace}`,
});

export const scopeText = ({ rule, name, selector }: SilenceScope): string =>
  [rule || 'All rules', name && `about ${name}`, selector && `with ${selector}`]
    .filter(Boolean)
    .join(' ');

/** Where the silences of a namespace are; those of the whole zone without one. */
export const silencesPath = (namespace: string | undefined): string =>
  namespace === undefined
    ? SILENCES_PATH
    : `/apis/skein.dev/v1/namespaces/${namespace}/namespacesilences`;

export function silenceRequest(
  { namespace, ...scope }: SilenceScope,
  seconds: number,
  why: string,
): RemedyRequest {
  const given = Object.entries<string>({ ...scope })
    .map(([field, text]) => [field, text.trim()])
    .filter(([, text]) => text !== '');
  const spec = { ...(Object.fromEntries(given) as SilenceScope), seconds, why };
  const body = {
    apiVersion: 'skein.dev/v1',
    kind: namespace === undefined ? 'AlertSilence' : 'NamespaceSilence',
    spec,
  };
  return { label: 'Silence', method: 'POST', path: silencesPath(namespace), body };
}

export const endSilenceRequest = ({ metadata }: Silence): RemedyRequest => ({
  label: 'End silence',
  method: 'DELETE',
  path: `${silencesPath(metadata?.namespace)}/${metadata?.name}`,
});
