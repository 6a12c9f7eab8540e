// Formats the diagnoser's findings for a terminal.

import type { FindingObject } from '../../actors/index.ts';
import { ZONE_ANNOTATION } from '../client/zones/zone-choice.ts';
import { agoText } from '../shell/ages.ts';
import { visible } from './table.ts';

const AFFECTS_LIMIT = 10;

const DAY_MS = 86_400_000;

/** Observations refer to the moment, so they get the time of day. */
function sinceText(since: string, nowMs: number, isExact: boolean): string {
  const ago = `${agoText(since, nowMs)} ago`;
  const time = new Date(since);
  return isExact && nowMs - time.getTime() < DAY_MS
    ? `since ${time.toTimeString().slice(0, 8)}, ${ago}`
    : ago;
}

export function findingText({ metadata, status }: FindingObject, nowMs: number): string {
  const {
    impact,
    title,
    cause,
    observations = [],
    evidence,
    affects,
    remedies,
    since,
    silencedBy,
  } = status;
  const zone = metadata.annotations?.[ZONE_ANNOTATION];
  const remarks = [
    zone && `zone ${zone}`,
    since && sinceText(since, nowMs, observations.length > 0),
  ]
    .filter(Boolean)
    .join(', ');
  const more = affects.length - AFFECTS_LIMIT;
  const lines = [
    ...(cause === undefined ? [] : [`Cause: ${cause}`]),
    ...observations,
    ...evidence.flatMap(({ label, lines: quoted }) => [
      `${label}:`,
      ...quoted.map((line) => `  | ${line}`),
    ]),
    ...(affects.length === 0 ? [] : ['Affects:']),
    ...affects.slice(0, AFFECTS_LIMIT).map(({ text }) => `  - ${text}`),
    ...(more > 0 ? [`  - and ${more} more`] : []),
    ...remedies.flatMap(({ text, command }, at) => [
      `${at === 0 ? 'To do' : 'Or'}: ${text}`,
      ...(command === undefined ? [] : [`  ${command}`]),
    ]),
    ...(silencedBy === undefined ? [] : [`No alert: ${silencedBy}`]),
  ];
  return [`${impact}: ${title}${remarks && ` (${remarks})`}`, ...lines.map((line) => `  ${line}`)]
    .map((line) => `${visible(line)}\n`)
    .join('');
}
