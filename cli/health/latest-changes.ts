// The latest changes, for a user who asks `skein why` although nothing fails: a program may give wrong answers with 200.

import { fieldText, userText, type ChangeObject } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { visible } from '../output/table.ts';
import { agoText } from '../shell/ages.ts';
import { unlessUnavailable } from '../shell/failure.ts';

const WINDOW_MS = 3_600_000;
const CHANGES_LIMIT = 3;
const FIELDS_LIMIT = 2;

function changeText({ metadata, status }: ChangeObject, nowMs: number): string {
  const { time, user, action, kind, name, fields } = status;
  const what =
    fields.length === 0 ? '' : `: ${fields.slice(0, FIELDS_LIMIT).map(fieldText).join(', ')}`;
  const object = `${kind} ${metadata.namespace ? `${metadata.namespace}/` : ''}${name}`;
  return `  ${visible(`${agoText(time, nowMs)} ago, ${userText(user)} ${action} ${object}${what}`)}\n`;
}

/** Of the namespace, or of all if it is empty. Empty if nothing was changed or deleted in the last hour. */
export async function latestChangesText(client: Client, namespace: string): Promise<string> {
  const nowMs = client.clock.wallMs();
  const changes =
    (await unlessUnavailable(client.api.changes(namespace).list({ query: { newest: '20' } }))) ??
    [];
  const lines = changes
    .filter(
      ({ status: { action, time } }) =>
        action !== 'created' && nowMs - Date.parse(time) < WINDOW_MS,
    )
    .sort((a, b) => Date.parse(b.status.time) - Date.parse(a.status.time))
    .slice(0, CHANGES_LIMIT)
    .map((change) => changeText(change, nowMs));
  return lines.length === 0
    ? ''
    : `Skein does not read responses. If a site gives wrong answers, look at the latest changes:\n${lines.join('')}`;
}
