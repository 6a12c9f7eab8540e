// Issues the ServiceAccount tokens of pods, and renews them well before they expire.

import { failed, ok, randomUuid, SkeinError } from '../../../../runtime/index.ts';
import type { Clock, Random, Result } from '../../../../runtime/index.ts';
import { accountClaims, type AccountTokens } from '../../../objects/pki/account-claims.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { TokenSpec } from './volume-file.ts';

/** A token is renewed when this part of its lifetime has passed, and at the latest after a day. */
const RENEWAL_FRACTION = 0.8;
const RENEWAL_LIMIT_MS = 24 * 3_600_000;
/** Shorter lifetimes are raised to this, because the API refuses them. */
const SHORTEST_SECONDS = 600;

export interface PodToken {
  readonly text: string;
  /** Milliseconds since the Unix epoch. */
  readonly renewAtMs: number;
}

export interface PodTokensOptions {
  readonly sign: AccountTokens['sign'];
  readonly isAgeing?: AccountTokens['isAgeing'];
  readonly objects: Pick<ObjectView, 'get'>;
  readonly nodeName: string;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly random: Random;
}

/** The tokens of one pod. */
export interface PodTokens {
  /**
   * Returns the present token while it is fresh. Errors: not-found (the account does not exist), and those of signing.
   */
  readonly tokenFor: (pod: Stored<'Pod'>, spec: TokenSpec) => Promise<Result<string>>;
  /** When the next token must be renewed; undefined without tokens. */
  readonly renewAtMs: () => number | undefined;
}

export function createPodTokens(options: PodTokensOptions): PodTokens {
  const { clock } = options;
  const held = new Map<string, PodToken>();
  return {
    tokenFor: async (pod, spec) => {
      const key = JSON.stringify(spec);
      const known = held.get(key);
      const isAgeing = (text: string): boolean => options.isAgeing?.(text) ?? false;
      const isFresh = known !== undefined && known.renewAtMs > clock.wallMs();
      if (isFresh && !isAgeing(known.text)) return ok(known.text);
      const signed = await signToken(options, pod, spec);
      if (!signed.ok) return signed;
      if (isAgeing(signed.value.text)) {
        const sentence = 'the signing peer has not received the new signing keys yet';
        return failed(new SkeinError('unavailable', sentence));
      }
      held.set(key, signed.value);
      return ok(signed.value.text);
    },
    renewAtMs: () =>
      held.size === 0
        ? undefined
        : Math.min(...[...held.values()].map(({ renewAtMs }) => renewAtMs)),
  };
}

async function signToken(
  { sign, objects, nodeName, clock, random }: PodTokensOptions,
  pod: Stored<'Pod'>,
  { audience, seconds }: TokenSpec,
): Promise<Result<PodToken>> {
  const { namespace, name, uid } = pod.metadata;
  const accountName = pod.spec?.serviceAccountName ?? 'default';
  const account = objects.get('ServiceAccount', namespace, accountName);
  if (account === undefined) {
    return failed(new SkeinError('not-found', `serviceaccounts "${accountName}" not found`));
  }
  const nowMs = clock.wallMs();
  const lasting = Math.max(seconds, SHORTEST_SECONDS);
  const node = objects.get('Node', '', nodeName)?.metadata.uid;
  const claims = accountClaims({
    namespace,
    account: { name: accountName, uid: account.metadata.uid },
    audiences: audience === '' ? [] : [audience],
    nowSeconds: Math.floor(nowMs / 1_000),
    seconds: lasting,
    id: randomUuid(random),
    bound: {
      pod: { name, uid },
      ...(node === undefined ? {} : { node: { name: nodeName, uid: node } }),
    },
  });
  const text = await sign(claims);
  if (!text.ok) return text;
  const waitMs = Math.min(lasting * 1_000 * RENEWAL_FRACTION, RENEWAL_LIMIT_MS);
  return ok({ text: text.value, renewAtMs: nowMs + waitMs });
}
