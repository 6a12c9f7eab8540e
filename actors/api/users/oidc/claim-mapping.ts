// Maps the claims of an ID token to a user, by the claim mappings and validation rules of an authenticator. Pure.

import { asSkeinError, failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import { Budget } from '../../../cel/budget.ts';
import { compileExpression } from '../../../cel/expression.ts';
import { jsonOf } from '../../../cel/json-of.ts';
import type { Scope } from '../../../cel/scope.ts';
import { BOOL, DYN, listOf, mapOf, objectOf, STRING } from '../../../cel/value-type.ts';
import type { User } from '../../request/api-request.ts';
import type { JwtAuthenticator } from './configuration.ts';

export type Claims = Readonly<Record<string, unknown>>;

/** Errors: unauthorized. */
export type ClaimMapping = (claims: Claims) => Result<User>;

const COST_LIMIT = 1_000_000;
const OF_CLAIMS: Scope = { variables: { claims: mapOf(STRING, DYN) } };
const USER_INFO = objectOf('kubernetes.UserInfo', {
  username: STRING,
  uid: STRING,
  groups: listOf(STRING),
  extra: mapOf(STRING, listOf(STRING)),
});

type Evaluate = (variables: Claims) => unknown;

function compile(field: string, text: string, scope: Scope): Evaluate {
  const compiled = compileExpression(text, scope);
  if (!compiled.ok) throw new Error(`${field}: ${compiled.problem}`);
  return (variables) => {
    try {
      return jsonOf(compiled.expression.evaluate(variables, new Budget(COST_LIMIT)));
    } catch (error) {
      throw new Error(`${field}: ${asSkeinError(error).message}`, { cause: error });
    }
  };
}

interface Source {
  readonly claim?: string | undefined;
  readonly expression?: string | undefined;
}

/** A claim or the result of an expression, as a list without empty strings. */
function compileStrings(field: string, { claim, expression }: Source = {}) {
  const evaluate = expression === undefined ? undefined : compile(field, expression, OF_CLAIMS);
  return (claims: Claims): readonly string[] => {
    const value = claim === undefined ? evaluate?.({ claims }) : claims[claim];
    const values: unknown[] = [value ?? []].flat();
    if (values.every((one) => typeof one === 'string')) return values.filter((one) => one !== '');
    throw new Error(`${field} must be a string or a list of strings, not ${JSON.stringify(value)}`);
  };
}

function compileRule(field: string, rule: Source & { message?: string | undefined }, scope: Scope) {
  const holds = compile(field, rule.expression!, { ...scope, result: BOOL });
  return (variables: Claims): void => {
    if (holds(variables) !== true) throw new Error(rule.message ?? `${rule.expression} is false`);
  };
}

function compileClaimRules({ claimValidationRules = [] }: JwtAuthenticator) {
  return claimValidationRules.map((rule, at): ((variables: { claims: Claims }) => void) => {
    const { claim, requiredValue = '' } = rule;
    if (claim === undefined) return compileRule(`claimValidationRules.${at}`, rule, OF_CLAIMS);
    return ({ claims }) => {
      if (claims[claim] !== requiredValue)
        throw new Error(`the claim ${claim} does not have the required value`);
    };
  });
}

/** As in Kubernetes, an expression may take the name from `email` only if some expression checks that claim. */
function checkEmailUse({ claimMappings, claimValidationRules = [] }: JwtAuthenticator): void {
  const { username, extra = [] } = claimMappings;
  const expressions = [
    username.expression,
    ...extra.map(({ valueExpression }) => valueExpression),
    ...claimValidationRules.map(({ expression }) => expression),
  ];
  if (!/claims\.\??email\b/.test(username.expression ?? '')) return;
  if (expressions.some((one) => /claims\.\??email_verified\b/.test(one ?? ''))) return;
  throw new Error(
    'claimMappings.username uses claims.email, so a validation rule must check claims.email_verified',
  );
}

function compileAll(authenticator: JwtAuthenticator): (claims: Claims) => User {
  checkEmailUse(authenticator);
  const { claimMappings: mappings, userValidationRules = [] } = authenticator;
  const claimRules = compileClaimRules(authenticator);
  const namesOf = compileStrings('claimMappings.username', mappings.username);
  const groupsOf = compileStrings('claimMappings.groups', mappings.groups);
  const uidsOf = compileStrings('claimMappings.uid', mappings.uid);
  const extras = (mappings.extra ?? []).map(({ key, valueExpression: expression }, at) => ({
    key,
    valuesOf: compileStrings(`claimMappings.extra.${at}`, { expression }),
  }));
  const userRules = userValidationRules.map((rule, at) =>
    compileRule(`userValidationRules.${at}`, rule, { variables: { user: USER_INFO } }),
  );
  return (claims) => {
    for (const check of claimRules) check({ claims });
    const names = namesOf(claims);
    if (names.length !== 1) {
      const { claim, expression } = mappings.username;
      throw new Error(`it has no user name in ${claim ?? expression}`);
    }
    if (mappings.username.claim === 'email' && (claims['email_verified'] ?? true) !== true)
      throw new Error(`the address ${names[0]} is not verified`);
    const name = `${mappings.username.prefix ?? ''}${names[0]}`;
    const groups = groupsOf(claims).map((group) => `${mappings.groups?.prefix ?? ''}${group}`);
    const [uid = ''] = uidsOf(claims);
    const extra = Object.fromEntries(
      extras
        .map(({ key, valuesOf }) => [key, valuesOf(claims)] as const)
        .filter(([, values]) => values.length > 0),
    );
    for (const check of userRules) check({ user: { username: name, uid, groups, extra } });
    return { name, groups, ...(uid !== '' && { uid }), ...(extras.length > 0 && { extra }) };
  };
}

/** Errors: invalid, with the field whose expression is wrong. */
export function compileClaimMapping(authenticator: JwtAuthenticator): Result<ClaimMapping> {
  const attempt = <T>(code: 'invalid' | 'unauthorized', work: () => T): Result<T> => {
    try {
      return ok(work());
    } catch (error) {
      return failed(new SkeinError(code, (error as Error).message));
    }
  };
  const compiled = attempt('invalid', () => compileAll(authenticator));
  if (!compiled.ok) return compiled;
  return ok((claims) => attempt('unauthorized', () => compiled.value(claims)));
}
