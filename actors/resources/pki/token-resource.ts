// Tokens as API resources: join tokens, which the log keeps, and bearer tokens, which are signed and listed by id.

import { failed, type Result } from '../../../runtime/index.ts';
import { type TokenSummary, type TokenRequest, USES_LIMIT } from '../../zone/pki/join-tokens.ts';
import { rightsOf } from '../../zone/pki/records.ts';
import { apiVersion, refuse, reply, timeText, type BuiltBy } from '../extra-replies.ts';
import type { Behalf } from '../../objects/store/write-origin.ts';
import type { ExtraRequest, ExtraResource } from '../../api/extra-resources.ts';
import { credentialsOf, tokenIdOf } from '../../objects/users/credentials.ts';
import { recordCredential } from '../../objects/users/record-changes.ts';
import type { UserMirrorDependencies } from '../../zone/users/user-mirror.ts';
import { credentialHandler } from '../users/credential-resources.ts';

export interface TokenDependencies {
  /** The default zone for peers that join with the token. */
  readonly zone: string;
  readonly createToken: (
    request: TokenRequest,
  ) => Promise<Result<{ readonly token: string; readonly expiresAtMs: number }>>;
  readonly tokens: () => readonly TokenSummary[];
  /** Errors: not-found. */
  readonly revokeToken: (id: string, behalf: Behalf) => Promise<Result<TokenSummary>>;
  /** Creates a bearer token for the API, for this user and these groups. */
  readonly createBearer: (request: {
    readonly user: string;
    readonly groups: readonly string[];
    readonly ttlMs: number;
  }) => Promise<Result<{ readonly token: string; readonly expiresAtMs: number }>>;
}

const DEFAULT_TTL_SECONDS = 24 * 3600;
/** A join token is worth an administrator's login. */
const JOIN_TTL_SECONDS = 3600;
const TTL_LIMIT_SECONDS = 30 * 24 * 3600;
/** The token of an instance template is used for as long as the template. */
const EPHEMERAL_TTL_LIMIT_SECONDS = 400 * 24 * 3600;
/** A token that was made with a token remembers this many of its ancestors, from the oldest on. */
const PARENTS_LIMIT = 8;

export function joinTokens(ports: TokenDependencies): ExtraResource {
  return {
    plural: 'jointokens',
    singular: 'jointoken',
    kind: 'JoinToken',
    description:
      'Tokens with which machines or zones join. A create takes `ttlSeconds`, `uses`, `zone`, ' +
      '`admin`, `newZone`, `witness` and `ephemeralMachines` in `spec`, and is the only response that contains ' +
      '`status.token`. By default a token admits one machine, for an hour. A delete revokes the token.',
    verbs: ['create', 'get', 'list', 'delete'],
    columns: [
      { name: 'Id', type: 'string', cell: ({ metadata }) => (metadata as { name: string }).name },
      { name: 'State', type: 'string', cell: ({ status }) => (status as { state: string }).state },
    ],
    handler: (request) => {
      switch (request.verb) {
        case 'create':
          return createToken(ports, request);
        case 'delete':
          return revokeToken(ports, request);
        case 'get':
          return getToken(ports, request.name);
        default: {
          const items = ports.tokens().map(tokenObject);
          return reply({ kind: 'JoinTokenList', apiVersion, metadata: {}, items });
        }
      }
    },
  };
}

async function createToken(ports: TokenDependencies, { body, user, behalf }: ExtraRequest) {
  const spec = (body['spec'] ?? {}) as Record<string, unknown>;
  const isForTemplate = spec['ephemeralMachines'] !== undefined;
  const {
    ttlSeconds = isForTemplate ? DEFAULT_TTL_SECONDS : JOIN_TTL_SECONDS,
    uses = isForTemplate ? USES_LIMIT : 1,
    zone = ports.zone,
    admin = false,
    newZone,
    witness = false,
    ephemeralMachines: machineLimit,
  } = spec;
  const ttlLimit = machineLimit === undefined ? TTL_LIMIT_SECONDS : EPHEMERAL_TTL_LIMIT_SECONDS;
  if (!isCount(ttlSeconds, ttlLimit)) return wrongTtl(ttlSeconds, ttlLimit);
  if (machineLimit !== undefined) {
    if (!isCount(machineLimit, USES_LIMIT))
      return refuse(
        'invalid',
        `spec.ephemeralMachines must be 1 to ${USES_LIMIT}, not ${JSON.stringify(machineLimit)}`,
      );
    if (admin !== false || newZone !== undefined)
      return refuse(
        'invalid',
        'ephemeral machines can neither be administrators nor create a zone',
      );
  }
  if (!isCount(uses, USES_LIMIT)) {
    return refuse('invalid', `spec.uses must be 1 to ${USES_LIMIT}, not ${JSON.stringify(uses)}`);
  }
  if (typeof zone !== 'string' || zone === '') return refuse('invalid', 'spec.zone must be a name');
  if (typeof admin !== 'boolean') {
    return refuse('invalid', `spec.admin must be true or false, not ${JSON.stringify(admin)}`);
  }
  if (newZone !== undefined && !isZoneName(newZone)) {
    const sentence = `spec.newZone must have 1 to 63 characters of a-z, 0-9 and -, not ${JSON.stringify(newZone)}`;
    return refuse('invalid', sentence);
  }
  const created = await ports.createToken({
    ttlMs: ttlSeconds * 1000,
    uses,
    zone: newZone ?? zone,
    ...(newZone !== undefined && { newZone: { isWitness: witness === true } }),
    rights: admin ? 'administrator' : 'node',
    ...(machineLimit !== undefined && { machineLimit }),
    createdBy: user.name,
    behalf,
  });
  if (!created.ok) return created;
  const { token, expiresAtMs } = created.value;
  return reply({
    kind: 'JoinToken',
    apiVersion,
    metadata: { name: token.split('.').at(-3) },
    spec: { ttlSeconds, uses, zone, admin, ...(newZone !== undefined && { newZone }) },
    status: { token, expiresAt: timeText(expiresAtMs) } satisfies NewTokenStatus,
  });
}

async function revokeToken(ports: TokenDependencies, { name, behalf }: ExtraRequest) {
  const revoked = await ports.revokeToken(name, behalf);
  return revoked.ok ? reply(tokenObject(revoked.value)) : failed(revoked.error);
}

function getToken(ports: TokenDependencies, id: string) {
  const found = ports.tokens().find((token) => token.id === id);
  return found === undefined
    ? refuse('not-found', `no join token has the id ${id}`)
    : reply(tokenObject(found));
}

/** The text of the token is omitted because it is not stored. */
const tokenObject = (token: TokenSummary) => ({
  kind: 'JoinToken',
  apiVersion,
  metadata: { name: token.id, creationTimestamp: timeText(token.createdAtMs) },
  spec: {
    uses: token.uses,
    zone: token.zone,
    admin: rightsOf(token) === 'administrator',
    ephemeralMachines: token.machineLimit,
    ...(token.newZone !== undefined && { newZone: token.zone }),
  },
  status: {
    state: token.state,
    usesLeft: token.usesLeft,
    createdBy: token.createdBy,
    expiresAt: timeText(token.expiresAtMs),
    revokedAt: timeText(token.revokedAtMs),
  },
});

export type JoinToken = BuiltBy<typeof tokenObject>;

/** The status after a create. The token cannot be read again later. */
export interface NewTokenStatus {
  readonly token: string;
  readonly expiresAt: string;
}

export function bearerTokens(
  ports: TokenDependencies,
  records: UserMirrorDependencies,
): ExtraResource {
  return {
    plural: 'bearertokens',
    singular: 'bearertoken',
    kind: 'BearerToken',
    description:
      'Issues an API token for the requesting user and their groups, valid for `spec.ttlSeconds`. ' +
      'The name of a listed token is its `status.id`, and a delete revokes it.',
    verbs: ['create', 'list', 'delete'],
    handler: async (request) => {
      if (request.verb !== 'create') return credentialHandler(records, 'token')(request);
      const { body, user } = request;
      const spec = (body['spec'] ?? {}) as Record<string, unknown>;
      const { ttlSeconds = DEFAULT_TTL_SECONDS } = spec;
      if (!isCount(ttlSeconds, TTL_LIMIT_SECONDS)) return wrongTtl(ttlSeconds);
      // A user only gets a token for itself, with its own groups.
      const { name, groups } = user;
      const created = await ports.createBearer({ user: name, groups, ttlMs: ttlSeconds * 1000 });
      if (!created.ok) return created;
      const { token, expiresAtMs } = created.value;
      const id = tokenIdOf(token);
      const parents = credentialsOf(user).slice(-PARENTS_LIMIT);
      const createdAtMs = records.clock.wallMs();
      const record = { user: name, groups, createdAtMs, expiresAtMs, parents };
      const listed = await recordCredential(records.store, id, { type: 'token', ...record });
      if (!listed.ok) return listed;
      return reply({
        kind: 'BearerToken',
        apiVersion,
        metadata: { name },
        spec: { ttlSeconds },
        status: {
          id,
          user: name,
          groups,
          ...({ token, expiresAt: timeText(expiresAtMs) } satisfies NewTokenStatus),
        },
      });
    },
  };
}

const wrongTtl = (ttlSeconds: unknown, limit = TTL_LIMIT_SECONDS): Promise<Result<never>> =>
  refuse('invalid', `spec.ttlSeconds must be 1 to ${limit}, not ${JSON.stringify(ttlSeconds)}`);

const isZoneName = (value: unknown): value is string =>
  typeof value === 'string' && /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(value);

const isCount = (value: unknown, max: number): value is number =>
  Number.isInteger(value) && (value as number) >= 1 && (value as number) <= max;
