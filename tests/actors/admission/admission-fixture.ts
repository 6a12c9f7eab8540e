// An API server whose webhooks are functions, and shorthands for configuring webhooks and policies.

import type { WebhookRequest } from '../../../actors/objects/conversion/conversion.ts';
import type { JsonObject } from '../../../actors/api/request/json-object.ts';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import { createFixture, type Fixture, type FixtureOptions } from '../api/api-fixture.ts';

export const GROUP = '/apis/admissionregistration.k8s.io/v1';

/** Returns the response, or what else is wrong with the answer; `undefined` for no answer. */
export type TestHook = (
  request: JsonObject,
) => JsonObject | string | undefined | Promise<JsonObject | string | undefined>;

export interface AdmissionFixture extends Fixture {
  /** What webhooks were asked: `NAME OPERATION resource/subresource`. */
  readonly asked: string[];
  /** Creates an object of the group, which must succeed. */
  readonly configure: (plural: string, name: string, parts: JsonObject) => Promise<JsonObject>;
}

export const patchOf = (operations: readonly JsonObject[]): JsonObject => ({
  allowed: true,
  patchType: 'JSONPatch',
  patch: Buffer.from(JSON.stringify(operations)).toString('base64'),
});

export async function createAdmissionFixture(
  hooks: Readonly<Record<string, TestHook>> = {},
  options: FixtureOptions = {},
): Promise<AdmissionFixture> {
  const asked: string[] = [];
  const askWebhook = async ({ id, body }: WebhookRequest) => {
    const name = id.split('/').at(-1)!;
    const review = JSON.parse(body) as { apiVersion: string; request: JsonObject };
    const { uid, operation, resource, subResource } = review.request as Record<string, string>;
    const { resource: plural } = resource as unknown as { resource: string };
    const place = subResource === undefined ? plural : `${plural}/${subResource}`;
    asked.push(`${name} ${operation} ${place}`);
    const answer = await hooks[name]!(review.request);
    if (answer === undefined) return failed(new SkeinError('timeout', 'no answer within 10 s'));
    const said =
      typeof answer === 'string'
        ? answer
        : JSON.stringify({
            apiVersion: review.apiVersion,
            kind: 'AdmissionReview',
            response: { uid, ...answer },
          });
    return ok({ status: 200, headers: {}, body: Buffer.from(said) });
  };
  const fixture = await createFixture({ ...options, askWebhook });
  const configure: AdmissionFixture['configure'] = async (plural, name, parts) => {
    const made = await fixture.json('POST', `${GROUP}/${plural}`, { metadata: { name }, ...parts });
    if (made['kind'] === 'Status') throw new Error(JSON.stringify(made));
    return made;
  };
  return { ...fixture, asked, configure };
}

export const ruleFor = (resource: string, ...operations: readonly string[]): JsonObject => ({
  operations,
  apiGroups: ['*'],
  apiVersions: ['*'],
  resources: [resource],
});

export const webhook = (name: string, parts: JsonObject = {}): JsonObject => ({
  name,
  clientConfig: { url: `https://127.0.0.1/${name}` },
  rules: [ruleFor('pods', 'CREATE')],
  sideEffects: 'None',
  admissionReviewVersions: ['v1'],
  ...parts,
});

/** The texts of all Warning headers. */
export const warningsIn = (headers: Readonly<Record<string, unknown>>): readonly string[] =>
  ([headers['warning'] ?? []].flat() as string[]).map((text) => /"(.*)"/.exec(text)?.[1] ?? '');
