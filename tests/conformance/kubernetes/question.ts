// The requests sent to both servers: a sequence in which later requests may use earlier responses.

import { isObject, mergePatch } from '../../../runtime/index.ts';

export interface Question {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  /** With its query. */
  readonly target: string;
  /** Text goes as it is, anything else as JSON. */
  readonly body?: unknown;
  /**
   * The body is the object of this earlier response (counted from 0), with `body` merged into it: a read-modify-write.
   */
  readonly onAnswer?: number;
  /** Content-Type; default application/json. */
  readonly type?: string;
  readonly accept?: string;
  /** Whether managed fields are part of the compared response. */
  readonly managers?: true;
}

export const isWrite = ({ method, target }: Question): boolean =>
  method !== 'GET' && !target.includes('dryRun=All');

/** A sequence of requests in its own namespace, which has the scenario's name. */
export interface Scenario {
  readonly name: string;
  readonly questions: readonly Question[];
}

export interface Reply {
  readonly code: number;
  /** JSON as it came; text where it was none. */
  readonly body: unknown;
}

/** One server, as an administrator sees it. */
export type Ask = (question: Question) => Promise<Reply>;

/** All answers of a server to a scenario, in order. */
export async function tell(ask: Ask, { questions }: Scenario): Promise<readonly Reply[]> {
  const replies: Reply[] = [];
  for (const question of questions) replies.push(await ask(filledIn(question, replies)));
  return replies;
}

/** Replaces `<uid of 0>` and `<resourceVersion of 0>` with the values from earlier responses. */
function filledIn(question: Question, replies: readonly Reply[]): Question {
  const { onAnswer, body, ...rest } = question;
  const whole = onAnswer === undefined ? body : mergePatch(replies[onAnswer]?.body, body ?? {});
  const text = JSON.stringify({ ...rest, ...(whole === undefined ? {} : { body: whole }) });
  return JSON.parse(
    text.replaceAll(/<(uid|resourceVersion|continue) of (\d+)>/g, (_, field: string, at: string) =>
      said(replies[Number(at)]?.body, field),
    ),
  ) as Question;
}

function said(body: unknown, field: string): string {
  const metadata = isObject(body) ? body['metadata'] : undefined;
  const value = isObject(metadata) ? metadata[field] : undefined;
  return typeof value === 'string' ? value : '';
}
