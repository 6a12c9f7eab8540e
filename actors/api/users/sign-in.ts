// What a client needs before it has a credential, served to anybody.
//
//   GET  /sign-in    the cluster's CA certificates, and its identity providers
//   POST /sign-in    one step of a sign-in at a provider, for the dashboard and for `skein login`

import { json, type ApiRequest, type ApiResponse } from '../request/api-request.ts';
import { decodeObject } from '../request/body.ts';
import { badRequest, methodNotAllowed, tooManyRequests } from '../status.ts';
import { oidcRefusal, type OidcAuthenticators } from './oidc/authenticators.ts';
import { signInStep } from './oidc/provider.ts';

export const SIGN_IN_PATH = '/sign-in';

/** These bound what anonymous clients can make this peer read, and ask of a provider. */
const BODY_LIMIT_BYTES = 16_384;
const CONCURRENCY_LIMIT = 32;

export interface SignInDependencies {
  /** The certificates of the API's authorities, in PEM. */
  readonly authority: () => string;
  readonly oidc: OidcAuthenticators | undefined;
}

async function takeStep({ oidc }: SignInDependencies, body: Uint8Array): Promise<ApiResponse> {
  const step = signInStep.safeParse(decodeObject(body, 'application/json')).data;
  if (step === undefined) throw badRequest('the body is not a step of a sign-in');
  const authenticator = oidc?.all().get(step.issuer);
  if (authenticator === undefined)
    throw badRequest(`${step.issuer} is not an identity provider of this cluster`);
  const outcome = await authenticator.provider.signIn(step);
  if (!outcome.ok) throw oidcRefusal(`the sign-in at ${step.issuer} failed`, outcome.error);
  // A user whom the validation rules refuse learns the reason now.
  if ('idToken' in outcome.value) await oidc?.userOf(outcome.value.idToken);
  return json(outcome.value);
}

/** The returned function throws a StatusError. */
export function createSignIn(
  ports: SignInDependencies,
): (request: ApiRequest) => Promise<ApiResponse> {
  let running = 0;
  return async (request) => {
    if (request.method === 'GET')
      return json({ authority: ports.authority(), issuers: [...(ports.oidc?.all().keys() ?? [])] });
    if (request.method !== 'POST') throw methodNotAllowed();
    if (!(Number(request.headers['content-length']) <= BODY_LIMIT_BYTES))
      throw badRequest(`a sign-in needs a Content-Length of at most ${BODY_LIMIT_BYTES} bytes`);
    // A slow sender must not hold one of the few slots.
    const body = (await request.readBody?.()) ?? request.body;
    if (running >= CONCURRENCY_LIMIT) throw tooManyRequests('too many sign-ins at once: try again');
    running++;
    return takeStep(ports, body).finally(() => running--);
  };
}
