// A symptom: a problem of one object, and the objects that may have caused it. The files beside this one find symptoms,
// and are pure.

import type { StoreView } from '../../../../consensus/index.ts';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { parseTimestamp } from '../../../kinds/meta/meta.ts';
import type { ZoneOutage } from '../../../objects/federation/failover-records.ts';
import type { Finding, Subject } from '../../../objects/health/finding.ts';
import type { ZoneRoutes } from '../../../objects/ingress/route-watch.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Traffic } from './request-counts.ts';

export const MINUTE_MS = 60_000;
/** As a delay: the symptom never becomes an alert, or is shown only to someone who asks about its object. */
export const NEVER = Infinity;
/** Objects that are applied together appear within this time of each other. */
export const APPLY_MS = 5_000;

export interface ContainerLog {
  readonly node: string;
  /** The pod's uid. */
  readonly uid: string;
  readonly container: string;
  readonly previous: boolean;
}

/** The log whose last lines are evidence: a container's, or that of a Job whose pods are gone. */
export type LogSource = ContainerLog | { readonly namespace: string; readonly job: string };

/** When a fault began, as precisely as its evidence tells. */
export interface Onset {
  readonly earliestMs: number;
  readonly latestMs: number;
}

/** A finding with what the diagnoser needs to follow it to its cause, and to time its alert. */
export interface Symptom extends Finding {
  /** The finding's title, if that has figures which change all the time. An alert stores `title`. */
  readonly headline?: string | undefined;
  /** For a fault that metrics or logs show. Its alert still counts from when the fault was first found. */
  readonly onset?: Onset | undefined;
  /** Whether the same requests succeeded before the onset. Only new log lines can then explain the fault. */
  readonly workedBefore?: boolean;
  /** `why` describes the fault, and does not explain it. */
  readonly isUnexplained?: boolean;
  /** The only resources, by their plural names, whose changes can cause the fault. Default: any. */
  readonly dependsOn?: readonly string[];
  /** The workloads whose requests these are. They share the verdict. */
  readonly workloads?: readonly Subject[];
  readonly log?: LogSource | undefined;
  /** An unschedulable pod, for which the scheduler's verdicts are evidence. */
  readonly pendingPod?: Stored<'Pod'>;
  /** The one backend Service of a route that is affected. */
  readonly backend?: string;
  /** If one of these objects has a symptom, this symptom is its consequence. */
  readonly causes?: readonly Subject[];

  /** Before this time the symptom is normal, as while a pod starts. Default: it is never normal. */
  readonly normalUntilMs?: number;
  /** The symptom becomes an alert when it has lasted this long. */
  readonly afterMs: number;
  /** The symptom expires at this time, even if nothing changes. */
  readonly untilMs?: number | undefined;
}

/** A symptom without its subject. */
export type Problem = Omit<Symptom, keyof Subject>;

/** Everything that symptoms are read from. */
export interface Observations {
  readonly view: ObjectView;
  readonly records: Pick<StoreView, 'get'>;
  readonly nowMs: number;
  /** Whether the pod refuses TCP connections at this port; undefined while that is unknown. */
  readonly refuses: (pod: Stored<'Pod'>, port: number) => boolean | undefined;
  readonly routes: () => ZoneRoutes;
  /** Why network policies keep the ingress proxy from this backend of an Ingress. */
  readonly policyProblems: (ingress: Stored<'Ingress'>, service: string) => readonly string[];
  /** The names of the network policies that keep one pod from a TCP port of another. */
  readonly refusingPolicies: (
    from: Stored<'Pod'>,
    to: Stored<'Pod'>,
    port: number,
  ) => readonly string[];
  readonly trafficOf: (service: Subject) => Traffic | undefined;
  readonly outages: () => readonly ZoneOutage[];
}

export const subjectOf = (kind: string, { metadata }: KubernetesObject): Subject => ({
  kind,
  namespace: metadata?.namespace ?? '',
  name: metadata?.name ?? '',
});

/** The name of a subject in a title: `Deployment shop/web`. */
export const subjectText = ({ kind, namespace, name }: Subject): string =>
  `${kind} ${namespace === '' ? '' : `${namespace}/`}${name}`;

export const createdMs = ({ metadata }: KubernetesObject): number =>
  parseTimestamp(metadata?.creationTimestamp) ?? 0;

const MESSAGE_LIMIT = 600;

/** Shortens a message in the middle, because nested errors have their cause at the end. */
export const shortened = (text: string): string =>
  text.length > MESSAGE_LIMIT
    ? `${text.slice(0, MESSAGE_LIMIT / 2)} … ${text.slice(-MESSAGE_LIMIT / 2)}`
    : text;

export const eventMs = (event: Stored<'Event'>): number =>
  parseTimestamp(event.lastTimestamp ?? event.eventTime) ?? createdMs(event);

/** The Events about an object, the newest first. */
export function eventsAbout(
  view: ObjectView,
  { metadata }: KubernetesObject,
): readonly Stored<'Event'>[] {
  const { uid = '', namespace = 'default' } = metadata ?? {};
  return view
    .eventsAbout(uid)
    .filter((event) => event.metadata.namespace === namespace)
    .sort((a, b) => eventMs(b) - eventMs(a));
}

export const lastWarning = (
  view: ObjectView,
  object: KubernetesObject,
): Stored<'Event'> | undefined => eventsAbout(view, object).find(({ type }) => type === 'Warning');
