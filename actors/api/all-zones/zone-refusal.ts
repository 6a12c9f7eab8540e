// Turns the unsuccessful answers of zones into the error for the client. Pure.

import { isObject } from '../../../runtime/index.ts';
import { StatusError, unavailable, type StatusDetails } from '../status.ts';
import { missingOf, missingText } from './missing-zones.ts';
import { textIn, type ZoneAnswer, type ZoneClient } from './zone-client.ts';

/** This zone's error is unchanged. Another zone's error names that zone, and the remedy if it refused. */
export function refusalOf(client: ZoneClient, answer: ZoneAnswer): StatusError {
  const { zone, status, body, problem } = answer;
  if (problem !== undefined) return unavailable(missingText(missingOf(answer), client));
  const isOwn = zone === client.view.self;
  const remedy = status === 403 ? missingText(missingOf(answer), client) : `in zone ${zone}`;
  const message = `${textIn(body['message']) || status}${isOwn ? '' : ` (${remedy})`}`;
  const { causes, ...details } = isObject(body['details']) ? body['details'] : {};
  const all = [
    ...(Array.isArray(causes) ? causes.filter(isObject) : []),
    // This cause shows clients that the message already has a remedy.
    ...(status === 403 && !isOwn ? [{ reason: 'ZoneRefused', message: remedy }] : []),
  ];
  const listed = all.length > 0 && { causes: all };
  // A 401 of another zone would make the client discard credentials that are valid here.
  const isError = status >= 400 && status < 600 && (isOwn || status !== 401);
  const reason = textIn(body['reason']);
  const about = { ...details, ...listed } as StatusDetails;
  return new StatusError(isError ? status : 502, reason, message, about);
}

/** The error if no zone has succeeded. */
export function firstRefusal(client: ZoneClient, answers: readonly ZoneAnswer[]): StatusError {
  const first = answers.find(({ zone }) => zone === client.view.self) ?? answers[0];
  return first === undefined
    ? unavailable(
        `zone ${client.view.self} was removed from the federation: ask one of the other zones`,
      )
    : refusalOf(client, first);
}
