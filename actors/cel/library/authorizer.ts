// The CEL authorizer library, with which an expression checks whether a user may do something:
//
//   authorizer.group('apps').resource('deployments').namespace('a').check('create').allowed()
//
// The caller answers: it gives an `Authorizer` with a function as the variable `authorizer`.

import { CHARACTER_COST, LIST_COST, OBJECT_COST } from '../cost/prices.ts';
import { ExpressionError } from '../expression-error.ts';
import { opaque } from '../value-type.ts';
import { OpaqueValue } from '../values.ts';
import type { Library } from './library.ts';
import { overloadsOf } from './signature.ts';

/** An authorization check: for a `path`, or for a `resource` of a `group`. */
export interface AccessRequest {
  readonly verb: string;
  /** A ServiceAccount to check instead of the requesting user. */
  readonly serviceAccount?: { readonly namespace: string; readonly name: string };
  readonly path?: string;
  readonly group?: string;
  readonly resource?: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
  readonly fieldSelector?: string;
  readonly labelSelector?: string;
}

export interface AccessDecision {
  readonly allowed: boolean;
  readonly reason?: string;
  /** The error that prevented a decision. */
  readonly error?: string;
}

type Ask = (query: AccessRequest) => AccessDecision;

const name = (last: string): string => `kubernetes.authorization.${last}`;
const [AUTHORIZER, PATH, GROUP, RESOURCE, DECISION] = [
  'Authorizer',
  'PathCheck',
  'GroupCheck',
  'ResourceCheck',
  'Decision',
].map(name) as [string, string, string, string, string];

/** The types of the variable `authorizer` and of `authorizer.requestResource`. */
export const AUTHORIZER_TYPE = opaque(AUTHORIZER);
export const RESOURCE_CHECK_TYPE = opaque(RESOURCE);

/** An authorization check that is still being built. */
class Inquiry extends OpaqueValue {
  readonly typeName: string;
  readonly ask: Ask;
  readonly question: Partial<AccessRequest>;

  constructor(typeName: string, ask: Ask, query: Partial<AccessRequest>) {
    super();
    this.typeName = typeName;
    this.ask = ask;
    this.question = query;
  }

  with(typeName: string, query: Partial<AccessRequest>): Inquiry {
    return new Inquiry(typeName, this.ask, { ...this.question, ...query });
  }

  equals(other: OpaqueValue): boolean {
    return this === other;
  }
}

/** The value of `authorizer`. */
export const authorizerOf = (ask: Ask): OpaqueValue => new Inquiry(AUTHORIZER, ask, {});

/** The value of `authorizer.requestResource`. */
export const resourceCheckOf = (
  ask: Ask,
  resource: Omit<AccessRequest, 'path' | 'verb'>,
): OpaqueValue => new Inquiry(RESOURCE, ask, resource);

class Decision extends OpaqueValue {
  readonly typeName = DECISION;
  readonly answer: AccessDecision;

  constructor(decision: AccessDecision) {
    super();
    this.answer = decision;
  }

  equals(other: OpaqueValue): boolean {
    return this === other;
  }
}

const filled = (text: string, what: string): string => {
  if (text.trim() === '') throw new ExpressionError(`${what} must not be empty`);
  return text;
};

const LABEL = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;
const SUBDOMAIN = /^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/;

function account(one: Inquiry, namespace: string, account: string): Inquiry {
  if (!SUBDOMAIN.test(account)) throw new ExpressionError('Invalid service account name');
  if (!LABEL.test(namespace)) throw new ExpressionError('Invalid service account namespace');
  return one.with(AUTHORIZER, { serviceAccount: { namespace, name: account } });
}

/** A check is slow, so its cost allows at most two per expression. */
const check = {
  run: (one: Inquiry, verb: string) => new Decision(one.ask({ ...one.question, verb })),
  cost: () => 350_000,
};

/** The cost of parsing a selector. Every second character may start a requirement, which costs a list and an object. */
const perSelector = (_: number, size: number): number =>
  LIST_COST + Math.ceil(size * CHARACTER_COST) + Math.ceil(size / 2) * (LIST_COST + OBJECT_COST);

const detail =
  (field: keyof AccessRequest) =>
  (one: Inquiry, text: string): Inquiry =>
    one.with(RESOURCE, { [field]: text });

export const authorization: Library = {
  types: [AUTHORIZER, PATH, GROUP, RESOURCE, DECISION],
  overloads: overloadsOf(
    {
      [`${AUTHORIZER}.path(string): ${PATH}`]: (one: Inquiry, path: string) =>
        one.with(PATH, { path: filled(path, 'path') }),
      [`${AUTHORIZER}.group(string): ${GROUP}`]: (one: Inquiry, group: string) =>
        one.with(GROUP, { group }),
      [`${AUTHORIZER}.serviceAccount(string, string): ${AUTHORIZER}`]: account,
      [`${GROUP}.resource(string): ${RESOURCE}`]: (one: Inquiry, resource: string) =>
        one.with(RESOURCE, { resource: filled(resource, 'resource') }),
      [`${RESOURCE}.subresource(string): ${RESOURCE}`]: detail('subresource'),
      [`${RESOURCE}.namespace(string): ${RESOURCE}`]: detail('namespace'),
      [`${RESOURCE}.name(string): ${RESOURCE}`]: detail('name'),
      [`${RESOURCE}.fieldSelector(string): ${RESOURCE}`]: {
        run: detail('fieldSelector'),
        cost: perSelector,
      },
      [`${RESOURCE}.labelSelector(string): ${RESOURCE}`]: {
        run: detail('labelSelector'),
        cost: perSelector,
      },
      [`${PATH}.check(string): ${DECISION}`]: check,
      [`${RESOURCE}.check(string): ${DECISION}`]: check,
      [`${DECISION}.allowed(): bool`]: ({ answer }: Decision) => answer.allowed,
      [`${DECISION}.reason(): string`]: ({ answer }: Decision) => answer.reason ?? '',
      [`${DECISION}.errored(): bool`]: ({ answer }: Decision) => answer.error !== undefined,
      [`${DECISION}.error(): string`]: ({ answer }: Decision) => answer.error ?? '',
    },
    [AUTHORIZER, PATH, GROUP, RESOURCE, DECISION],
  ),
};
