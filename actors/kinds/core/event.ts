// Event: something that happened to an object, for people to read.

import type { Event, ObjectReference } from 'kubernetes-types/core/v1.d.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { subdomainProblems } from '../../values/name-rules.ts';
import { ageSince, column, wideColumn } from '../columns.ts';
import { componentNames } from './event-components.ts';
import { eventForm } from './event-form.ts';
import { invalid, type FieldError } from '../rules/field-errors.ts';

/** The namespace for events about objects without a namespace. */
const CLUSTER_NAMESPACE = 'default';

/** Validates an Event. */
function validateEvent(event: Readonly<Event>): readonly FieldError[] {
  const { metadata, involvedObject } = event;
  const about = involvedObject?.namespace ?? '';
  const expected = about === '' ? [CLUSTER_NAMESPACE, 'kube-system'] : [about];
  if (metadata.namespace === undefined || expected.includes(metadata.namespace)) return [];
  return [invalid('involvedObject.namespace', about, 'does not match event.namespace')];
}

export const eventKind: KindDefinition<'Event'> = {
  names: {
    kind: 'Event',
    group: '',
    version: 'v1',
    plural: 'events',
    singular: 'event',
    shortNames: ['ev'],
    categories: [],
    namespaced: true,
  },
  schema: 'core.v1.Event',
  subresources: [],
  columns: [
    column('Last Seen', 'Time since the last occurrence.', (event, nowMs) =>
      ageSince(lastSeen(event), nowMs),
    ),
    column('Type', 'Normal or Warning.', ({ type }) => type ?? ''),
    column('Reason', 'The reason for the event.', ({ reason }) => reason ?? ''),
    column(
      'Object',
      'The object that the event is about.',
      (event) => `${(aboutOf(event).kind ?? '').toLowerCase()}/${aboutOf(event).name ?? ''}`,
    ),
    wideColumn(
      'Subobject',
      'The part of the object that the event is about.',
      (event) => aboutOf(event).fieldPath ?? '',
    ),
    wideColumn('Source', 'The component that reported the event.', sourceText),
    column('Message', 'A description of the event.', ({ message }) => (message ?? '').trim()),
    wideColumn('First Seen', 'Time since the first occurrence.', (event, nowMs) =>
      ageSince(event.firstTimestamp ?? event.eventTime, nowMs),
    ),
    wideColumn(
      'Count',
      'The number of occurrences.',
      ({ count, series }) => series?.count ?? count ?? 1,
      'integer',
    ),
    wideColumn('Name', 'Unique within its namespace.', ({ metadata }) => metadata.name ?? ''),
  ],
  otherForms: [eventForm],
  selectableFields: {
    'involvedObject.kind': ({ involvedObject }) => involvedObject.kind ?? '',
    'involvedObject.namespace': ({ involvedObject }) => involvedObject.namespace ?? '',
    'involvedObject.name': ({ involvedObject }) => involvedObject.name ?? '',
    'involvedObject.uid': ({ involvedObject }) => involvedObject.uid ?? '',
    'involvedObject.apiVersion': ({ involvedObject }) => involvedObject.apiVersion ?? '',
    'involvedObject.resourceVersion': ({ involvedObject }) => involvedObject.resourceVersion ?? '',
    'involvedObject.fieldPath': ({ involvedObject }) => involvedObject.fieldPath ?? '',
    reason: ({ reason }) => reason ?? '',
    reportingComponent: ({ reportingComponent }) => componentNames(reportingComponent),
    source: ({ source, reportingComponent }) =>
      componentNames(source?.component ?? reportingComponent),
    type: ({ type }) => type ?? '',
  },
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: () => undefined,
    validate: validateEvent,
    validateUpdate: () => [],
    hasStatus: false,
    countsGenerations: false,
  },
};

/** A bookmark in a watched table is an Event without an involvedObject. */
const aboutOf = ({ involvedObject }: Readonly<Partial<Event>>): ObjectReference =>
  involvedObject ?? {};

const lastSeen = ({ series, lastTimestamp, firstTimestamp, eventTime }: Readonly<Event>) =>
  series?.lastObservedTime ?? lastTimestamp ?? firstTimestamp ?? eventTime;

function sourceText({ source, reportingComponent, reportingInstance }: Readonly<Event>): string {
  const component = source?.component ?? reportingComponent ?? '';
  const host = source?.host ?? reportingInstance ?? '';
  return host === '' ? component : `${component}, ${host}`;
}
