// Gets the OIDC ID token of a CI job: from SKEIN_ID_TOKEN, as GitLab sets it, or from GitHub Actions' endpoint.

import type { CredentialProgram } from '../../client/kubeconfig/kubeconfig-file.ts';
import { asFailure, refused } from '../../shell/failure.ts';
import type { Terminal } from '../../shell/terminal.ts';

const EXEC_VERSION = 'client.authentication.k8s.io/v1';
const REQUEST_TIMEOUT_MS = 30_000;

export const idTokenProgram = (audience: string): CredentialProgram => ({
  command: 'skein',
  args: ['credential', 'token', `--audience=${audience}`],
  environment: {},
  apiVersion: EXEC_VERSION,
  installHint: 'The job needs `skein` in its PATH, and an ID token.',
});

async function requestFromGitHub(
  endpoint: string,
  bearer: string,
  audience: string,
): Promise<object> {
  const url = new URL(endpoint);
  url.searchParams.set('audience', audience);
  const response = await fetch(url, {
    headers: { authorization: `Bearer ${bearer}` },
    signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
  });
  if (!response.ok) throw new Error(`status ${response.status}`);
  const { value: token } = (await response.json()) as { readonly value: string };
  const claims = Buffer.from(token.split('.')[1] ?? '', 'base64url').toString();
  const { exp } = JSON.parse(claims) as { readonly exp: number };
  // GitHub's tokens last for minutes, so the caller must know when to ask again.
  return { token, expirationTimestamp: new Date(exp * 1_000).toISOString() };
}

/** The job's token as an ExecCredential. */
export async function requestIdToken(
  environment: Terminal['environment'],
  audience: string,
): Promise<object> {
  const {
    SKEIN_ID_TOKEN: token,
    ACTIONS_ID_TOKEN_REQUEST_URL: endpoint,
    ACTIONS_ID_TOKEN_REQUEST_TOKEN: bearer,
  } = environment;
  const header = { apiVersion: EXEC_VERSION, kind: 'ExecCredential' };
  if (token) return { ...header, status: { token } };
  if (!endpoint || !bearer) {
    throw refused(
      `This job has no ID token. In GitHub Actions, give it the permission \`id-token: write\`. Elsewhere, set SKEIN_ID_TOKEN to a token with the audience ${audience}.`,
    );
  }
  const status = await requestFromGitHub(endpoint, bearer, audience).catch((error: unknown) => {
    throw refused(
      `GitHub Actions gave no ID token (${asFailure(error).message}). Run the job again.`,
    );
  });
  return { ...header, status };
}
