// Converts Events to events.k8s.io/v1, which renames some fields and validates new Events more strictly.

import type { Event } from 'kubernetes-types/core/v1.d.ts';
import { invalid, required, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause } from '../rules/field-rules.ts';
import type { OtherForm } from '../kind-definition.ts';
import { qualifiedNameProblems } from '../../values/name-rules.ts';
import { componentNames } from './event-components.ts';
import { parseTimestamp, timestamp } from '../meta/meta.ts';

type Errors = readonly FieldError[];

/** Pairs of field names: in events.k8s.io/v1, and as stored. */
const NAMES: readonly (readonly [string, string])[] = [
  ['regarding', 'involvedObject'],
  ['note', 'message'],
  ['reportingController', 'reportingComponent'],
  ['deprecatedSource', 'source'],
  ['deprecatedFirstTimestamp', 'firstTimestamp'],
  ['deprecatedLastTimestamp', 'lastTimestamp'],
  ['deprecatedCount', 'count'],
];

const toStoredName = new Map(NAMES);
const fromStoredName = new Map(NAMES.map(([here, stored]) => [stored, here] as const));

const renamed = (object: object, names: ReadonlyMap<string, string>): Record<string, unknown> =>
  Object.fromEntries(
    Object.entries(object).map(([name, value]) => [names.get(name) ?? name, value as unknown]),
  );

/**
 * The `eventTime` that is shown for an Event that has only the older timestamps. The schema requires the field, so
 * generated clients refuse a whole list if one Event lacks it.
 */
function impliedTime({
  firstTimestamp,
  lastTimestamp,
  metadata,
}: Readonly<Event>): string | undefined {
  const ms = parseTimestamp(firstTimestamp ?? lastTimestamp ?? metadata.creationTimestamp);
  return ms === undefined ? undefined : timestamp(ms).replace('Z', '.000000Z');
}

/** An Event with a time of its own must also have an action, and none of the older timestamps. */
function withoutImpliedTime(event: Event): Event {
  const { eventTime, ...rest } = event;
  const isOlderForm = (event.firstTimestamp ?? event.lastTimestamp) !== undefined || !event.action;
  return isOlderForm && eventTime === impliedTime(event) ? rest : event;
}

export const eventForm: OtherForm<'Event'> = {
  group: 'events.k8s.io',
  version: 'v1',
  schema: 'events.v1.Event',
  toStored: (object) =>
    withoutImpliedTime({ involvedObject: {}, metadata: {}, ...renamed(object, toStoredName) }),
  fromStored: (event) => {
    const eventTime = event.eventTime ?? impliedTime(event);
    return renamed({ ...event, ...(eventTime !== undefined && { eventTime }) }, fromStoredName);
  },
  validateCreate: validateNewEvent,
  selectableFields: {
    'regarding.kind': ({ involvedObject }) => involvedObject.kind ?? '',
    'regarding.namespace': ({ involvedObject }) => involvedObject.namespace ?? '',
    'regarding.name': ({ involvedObject }) => involvedObject.name ?? '',
    'regarding.uid': ({ involvedObject }) => involvedObject.uid ?? '',
    'regarding.apiVersion': ({ involvedObject }) => involvedObject.apiVersion ?? '',
    'regarding.resourceVersion': ({ involvedObject }) => involvedObject.resourceVersion ?? '',
    'regarding.fieldPath': ({ involvedObject }) => involvedObject.fieldPath ?? '',
    reason: ({ reason }) => reason ?? '',
    reportingController: ({ reportingComponent }) => componentNames(reportingComponent),
    type: ({ type }) => type ?? '',
  },
};

const TEXT_LIMIT = 128;
const NOTE_LIMIT_BYTES = 1024;

function validateNewEvent(event: Readonly<Event>): Errors {
  const { eventTime, type, reportingComponent = '', message = '', series } = event;
  const errors: FieldError[] = [];
  if (eventTime === undefined) errors.push(required('eventTime'));
  if (reportingComponent === '') errors.push(required('reportingController'));
  else {
    const problems = qualifiedNameProblems(reportingComponent);
    errors.push(...invalidBecause('reportingController', reportingComponent, problems));
  }
  for (const field of ['reportingInstance', 'action', 'reason'] as const) {
    errors.push(...validateText(field, event[field] ?? ''));
  }
  if (Buffer.byteLength(message) > NOTE_LIMIT_BYTES) {
    errors.push(invalid('message', '', `can have at most ${NOTE_LIMIT_BYTES} bytes`));
  }
  if (type !== 'Normal' && type !== 'Warning') {
    errors.push(invalid('type', '', `has invalid value: ${type ?? ''}`));
  }
  for (const field of ['firstTimestamp', 'lastTimestamp', 'count', 'source'] as const) {
    if (!isUnset(event[field])) errors.push(invalid(field, '', 'needs to be unset'));
  }
  if (series !== undefined && (series.count ?? 0) < 2) {
    errors.push(invalid('series.count', '', 'should be at least 2'));
  }
  return errors;
}

/** Go clients always send a source, even if it is empty. */
const isUnset = (value: object | string | number | undefined): boolean =>
  value === undefined || (typeof value === 'object' && Object.keys(value).length === 0);

function validateText(field: string, text: string): Errors {
  if (text === '') return [required(field)];
  if (text.length <= TEXT_LIMIT) return [];
  return [invalid(field, '', `can have at most ${TEXT_LIMIT} characters`)];
}
