// Finds the AWS credentials for a bucket: keys from its Secret, a web identity, or the machine's instance role.

import { readFile } from 'node:fs/promises';
import { callExternal, statusError, withRetries } from '../../../../runtime/index.ts';
import type { Environment } from '../../../../runtime/index.ts';
import type { BucketAccess } from '../backup-destination.ts';
import { xmlText } from './xml-text.ts';

/** Temporary credentials are replaced this long before they expire. */
const RENEWAL_MS = 300_000;
const METADATA_TIMEOUT_MS = 5_000;

interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

interface TemporaryCredentials extends AwsCredentials {
  readonly expiresMs: number;
}

export const awsDomain = (region: string): string =>
  `${region}.amazonaws.com${region.startsWith('cn-') ? '.cn' : ''}`;

/**
 * A web identity is configured only by the peer's environment: otherwise whoever may edit the Secret could have any
 * file of the machine sent to any server. Throws if there is no source of credentials.
 */
export function credentialSource(
  access: BucketAccess,
  env: Environment,
  region: string,
  signal: AbortSignal,
): () => Promise<AwsCredentials> {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = access;
  if (accessKeyId !== undefined && secretAccessKey !== undefined) {
    const { AWS_SESSION_TOKEN: sessionToken } = access;
    const keys = { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
    return () => Promise.resolve(keys);
  }
  if (accessKeyId === undefined && secretAccessKey === undefined) {
    if (env['AWS_WEB_IDENTITY_TOKEN_FILE']) return renewing(() => assumeRole(env, region, signal));
    const endpoint =
      access.AWS_EC2_METADATA_SERVICE_ENDPOINT ?? env['AWS_EC2_METADATA_SERVICE_ENDPOINT'];
    if (endpoint) return renewing(() => instanceRole(endpoint, signal));
  }
  throw new Error(
    'the Secret lacks AWS_ACCESS_KEY_ID or AWS_SECRET_ACCESS_KEY: give both, or AWS_EC2_METADATA_SERVICE_ENDPOINT to use an instance role',
  );
}

function renewing(obtain: () => Promise<TemporaryCredentials>): () => Promise<AwsCredentials> {
  let last: TemporaryCredentials | undefined;
  return async () => {
    if (last === undefined || last.expiresMs - RENEWAL_MS < Date.now()) last = await obtain();
    return last;
  };
}

function temporary(
  server: string,
  [accessKeyId, secretAccessKey, sessionToken, expiry = '']: readonly (string | undefined)[],
): TemporaryCredentials {
  if (!accessKeyId || !secretAccessKey || !sessionToken) {
    throw new Error(`${server} returned no credentials`);
  }
  return { accessKeyId, secretAccessKey, sessionToken, expiresMs: Date.parse(expiry) || 0 };
}

/** STS's AssumeRoleWithWebIdentity. The token file is read each time, because its issuer rotates it. */
async function assumeRole(
  env: Environment,
  region: string,
  signal: AbortSignal,
): Promise<TemporaryCredentials> {
  const role = env['AWS_ROLE_ARN'];
  if (!role) throw new Error('AWS_WEB_IDENTITY_TOKEN_FILE is set without AWS_ROLE_ARN: set both');
  const url = new URL(env['AWS_ENDPOINT_URL_STS'] ?? `https://sts.${awsDomain(region)}`);
  const body = new URLSearchParams({
    Action: 'AssumeRoleWithWebIdentity',
    Version: '2011-06-15',
    RoleArn: role,
    RoleSessionName: env['AWS_ROLE_SESSION_NAME'] ?? 'skein',
    WebIdentityToken: (await readFile(env['AWS_WEB_IDENTITY_TOKEN_FILE']!, 'utf8')).trim(),
  }).toString();
  const headers = { 'content-type': 'application/x-www-form-urlencoded' };
  const xml = await withRetries(signal, async () => {
    const response = await callExternal(url, { method: 'POST', headers, body, signal });
    if (response.status !== 200) throw statusError(url.host, response, Date.now());
    return response.body.toString();
  });
  const fields = ['AccessKeyId', 'SecretAccessKey', 'SessionToken', 'Expiration'];
  return temporary(
    url.host,
    fields.map((name) => xmlText(xml, name)),
  );
}

/** Version 2 of the instance metadata service: a session token, the role's name, and then its credentials. */
async function instanceRole(endpoint: string, signal: AbortSignal): Promise<TemporaryCredentials> {
  if (!URL.canParse(endpoint)) {
    throw new Error(`AWS_EC2_METADATA_SERVICE_ENDPOINT is ${JSON.stringify(endpoint)}: give a URL`);
  }
  const server = `the instance metadata service at ${new URL(endpoint).host}`;
  const ask = (method: string, path: string, headers: Readonly<Record<string, string>>) =>
    withRetries(signal, async () => {
      const request = { method, headers, signal, idleTimeoutMs: METADATA_TIMEOUT_MS };
      const response = await callExternal(new URL(`/latest/${path}`, endpoint), request);
      if (response.status === 200) return response.body.toString().trim();
      if (response.status === 404) throw new Error(`${server} has no role: attach one`);
      throw statusError(server, response, Date.now());
    });
  const token = await ask('PUT', 'api/token', { 'x-aws-ec2-metadata-token-ttl-seconds': '60' });
  const roles = 'meta-data/iam/security-credentials/';
  const session = { 'x-aws-ec2-metadata-token': token };
  const role = encodeURIComponent(await ask('GET', roles, session));
  const found = JSON.parse(await ask('GET', roles + role, session)) as Environment;
  const fields = ['AccessKeyId', 'SecretAccessKey', 'Token', 'Expiration'];
  return temporary(
    server,
    fields.map((name) => found[name]),
  );
}
