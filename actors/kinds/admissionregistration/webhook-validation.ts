// Validates webhook configurations: each webhook's address, match rules and other settings.

import { duplicate, invalid, required, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause, oneOf, validateLabelSelector } from '../rules/field-rules.ts';
import { label1035Problems, portProblems, subdomainProblems } from '../../values/name-rules.ts';
import {
  isNonEmpty,
  type ServiceReference,
  type Webhook,
  type WebhookClientConfig,
  type WebhookConfiguration,
} from './admission-kinds.ts';
import {
  FAILURE_POLICIES,
  MATCH_POLICIES,
  validateConditions,
  validateRule,
} from './match-validation.ts';
import { firstIndex } from '../values/first-index.ts';

type Errors = readonly FieldError[];

const TIMEOUT_LIMIT_SECONDS = 30;
const HARMLESS = ['None', 'NoneOnDryRun'];
export const REINVOCATION_POLICIES = ['Never', 'IfNeeded'];
/** The supported AdmissionReview versions. The first one that a webhook names is used. */
export const REVIEW_VERSIONS = ['v1', 'v1beta1'];

export function validateWebhooks({ webhooks = [] }: Readonly<WebhookConfiguration>): Errors {
  const names = webhooks.map(({ name }) => name);
  return webhooks.flatMap((webhook, i) => {
    const at = `webhooks[${i}]`;
    const isTaken = isNonEmpty(webhook.name) && firstIndex(names, webhook.name) < i;
    return [
      ...validateWebhook(at, webhook),
      ...(isTaken ? [duplicate(`${at}.name`, webhook.name)] : []),
    ];
  });
}

function validateWebhook(at: string, webhook: Webhook): Errors {
  const { sideEffects, timeoutSeconds = 1, rules = [] } = webhook;
  const isTimely = timeoutSeconds >= 1 && timeoutSeconds <= TIMEOUT_LIMIT_SECONDS;
  return [
    ...validateName(`${at}.name`, webhook.name),
    ...rules.flatMap((rule, i) => validateRule(`${at}.rules[${i}]`, rule)),
    ...oneOf(`${at}.failurePolicy`, webhook.failurePolicy, FAILURE_POLICIES),
    ...oneOf(`${at}.matchPolicy`, webhook.matchPolicy, MATCH_POLICIES),
    ...oneOf(`${at}.reinvocationPolicy`, webhook.reinvocationPolicy, REINVOCATION_POLICIES),
    ...(isNonEmpty(sideEffects)
      ? oneOf(`${at}.sideEffects`, sideEffects, HARMLESS)
      : [required(`${at}.sideEffects`, `must specify one of ${HARMLESS.join(', ')}`)]),
    ...(isTimely
      ? []
      : [
          invalid(
            `${at}.timeoutSeconds`,
            timeoutSeconds,
            'the timeout value must be between 1 and 30 seconds',
          ),
        ]),
    ...validateLabelSelector(`${at}.namespaceSelector`, webhook.namespaceSelector),
    ...validateLabelSelector(`${at}.objectSelector`, webhook.objectSelector),
    ...validateClientConfig(`${at}.clientConfig`, webhook.clientConfig ?? {}),
    ...validateConditions(`${at}.matchConditions`, webhook.matchConditions, {
      hasParams: false,
      hasAuthorizer: true,
    }),
    ...validateVersions(`${at}.admissionReviewVersions`, webhook.admissionReviewVersions ?? []),
  ];
}

/** Webhook names are domains with at least three segments, so that they do not collide. */
function validateName(path: string, name: string | undefined): Errors {
  if (!isNonEmpty(name)) return [required(path)];
  const problems = subdomainProblems(name);
  if (problems.length > 0) return invalidBecause(path, name, problems);
  return name.split('.').length >= 3
    ? []
    : [invalid(path, name, 'should be a domain with at least three segments separated by dots')];
}

function validateVersions(path: string, versions: readonly string[]): Errors {
  const known = REVIEW_VERSIONS.join(', ');
  if (versions.length === 0) return [required(path, `must specify one of ${known}`)];
  return [
    ...versions.flatMap((version, i) =>
      firstIndex(versions, version) < i
        ? [invalid(`${path}[${i}]`, version, 'duplicate version')]
        : invalidBecause(`${path}[${i}]`, version, label1035Problems(version)),
    ),
    ...(versions.some((version) => REVIEW_VERSIONS.includes(version))
      ? []
      : [invalid(path, versions, `must include at least one of ${known}`)]),
  ];
}

/** Validates a webhook's clientConfig: a URL or a Service. */
export function validateClientConfig(path: string, { url, service }: WebhookClientConfig): Errors {
  if ((url === undefined) === (service === undefined)) {
    return [required(path, 'exactly one of url or service is required')];
  }
  return service === undefined
    ? validateUrl(`${path}.url`, url!)
    : validateService(`${path}.service`, service);
}

const FORM = '; desired format: https://host[/path]';

/** Validates the address of a webhook outside the cluster. */
function validateUrl(path: string, text: string): Errors {
  if (!URL.canParse(text)) return [required(path, `url must be a valid URL${FORM}`)];
  const { protocol, host, username, password, hash, search } = new URL(text);
  const scheme = protocol.slice(0, -1);
  const refuse = (isInvalid: boolean, value: string, why: string): Errors =>
    isInvalid ? [invalid(path, value, why)] : [];
  return [
    ...refuse(scheme !== 'https', scheme, `'https' is the only allowed URL scheme${FORM}`),
    ...refuse(host === '', host, `host must be specified${FORM}`),
    ...refuse(
      username !== '' || password !== '',
      username,
      'user information is not permitted in the URL',
    ),
    ...refuse(hash !== '', hash.slice(1), 'fragments are not permitted in the URL'),
    ...refuse(search !== '', search.slice(1), 'query parameters are not permitted in the URL'),
  ];
}

function validateService(at: string, service: ServiceReference): Errors {
  const { name, namespace, port = 443, path = '' } = service;
  return [
    ...(isNonEmpty(name) ? [] : [required(`${at}.name`)]),
    ...(isNonEmpty(namespace) ? [] : [required(`${at}.namespace`)]),
    ...portProblems(port).map((why) => invalid(`${at}.port`, port, `port is not valid: ${why}`)),
    ...(path === '' || path === '/' ? [] : validatePath(`${at}.path`, path)),
  ];
}

function validatePath(at: string, path: string): Errors {
  if (path === '//') return [invalid(at, path, 'segment[0] may not be empty')];
  const segments = path.slice(1).replace(/\/$/, '').split('/');
  return [
    ...(path.startsWith('/') ? [] : [invalid(at, path, "must start with a '/'")]),
    ...segments.flatMap((segment, i) =>
      segment === ''
        ? [invalid(at, path, `segment[${i}] may not be empty`)]
        : subdomainProblems(segment).map((why) => invalid(at, path, `segment[${i}]: ${why}`)),
    ),
  ];
}
