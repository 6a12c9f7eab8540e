// Asks a peer's diagnoser for its findings.

import type { FindingObject } from '../../actors/index.ts';
import { asFailure, isNotFound, refused } from '../shell/failure.ts';
import type { Client } from './client.ts';

/** The peer may wait for other peers, for ports and for logs. */
const FINDINGS_TIMEOUT_MS = 30_000;

/** The findings of a namespace, or of all if it is empty. `query` has the parameters of the resource. */
export async function listFindings(
  client: Client,
  namespace: string,
  query: Readonly<Record<string, string>> = {},
): Promise<readonly FindingObject[]> {
  try {
    return await client.api.findings(namespace).list({ query, timeoutMs: FINDINGS_TIMEOUT_MS });
  } catch (error) {
    if (!isNotFound(error)) throw error;
    throw refused(
      'This peer runs a release that explains only pods, Jobs and Deployments: upgrade it, or ask another with --peer.',
      asFailure(error).status,
    );
  }
}
