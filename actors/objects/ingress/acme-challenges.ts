// The Secret with the responses to ACME HTTP-01 challenges. Any peer serves them.

import type { ObjectView } from '../objects.ts';

export const ACME_NAMESPACE = 'kube-system';
export const CHALLENGES_SECRET = 'skein-acme-challenges';

/** The path at which authorities fetch challenge responses (RFC 8555 section 8.3). */
const CHALLENGE_PATH = '/.well-known/acme-challenge/';

/** The challenge responses, by request path. */
export function challengeResponses(
  view: Pick<ObjectView, 'get'>,
): Readonly<Record<string, string>> {
  const data = view.get('Secret', ACME_NAMESPACE, CHALLENGES_SECRET)?.data ?? {};
  return Object.fromEntries(
    Object.entries(data).map(([token, response]) => [
      `${CHALLENGE_PATH}${token}`,
      Buffer.from(response, 'base64').toString('latin1'),
    ]),
  );
}
