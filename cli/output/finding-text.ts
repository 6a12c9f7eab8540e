// Formats the diagnoser's findings for a terminal.

import type { FindingObject } from '../../actors/index.ts';
import { ZONE_ANNOTATION } from '../client/zones/zone-choice.ts';
import { agoText } from '../shell/durations.ts';
import { visible } from './table.ts';

const AFFECTS_LIMIT = 10;

export function findingText({ metadata, status }: FindingObject, nowMs: number): string {
  const { impact, title, cause, evidence, affects, remedies, since, silencedBy } = status;
  const zone = metadata.annotations?.[ZONE_ANNOTATION];
  const remarks = [zone && `zone ${zone}`, since && `${agoText(since, nowMs)} ago`]
    .filter(Boolean)
    .join(', ');
  const more = affects.length - AFFECTS_LIMIT;
  const lines = [
    ...(cause === undefined ? [] : [`Cause: ${cause}`]),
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
