// A field that a body contains twice is refused or warned of, in the words of kube-apiserver 1.35.

import assert from 'node:assert/strict';
import { GEESE } from '../kinds/custom/sample-definitions.ts';
import { createDefiningFixture, DEFINITIONS } from './definition-fixture.ts';
import { createFixture, deployment, pod, type Fixture } from './api-fixture.ts';

const DEPLOYMENTS = '/apis/apps/v1/namespaces/default/deployments';
const WEB = `${DEPLOYMENTS}/web`;
const PODS = '/api/v1/namespaces/default/pods';
const YAML = 'application/yaml';
const APPLY = 'application/apply-patch+yaml';

/** In YAML, with fields that are repeated, unknown, or both. */
const YAML_BODY = `apiVersion: apps/v1
kind: Deployment
metadata:
  name: other
  name: web
  strange: 1
spec:
  odd: 1
  odder: 1
  odder: 2
  paused: true
  paused: false
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      containers:
      - name: web
        image: web
        curious: 1
        tty: true
        tty: false`;

const JSON_BODY = `{"apiVersion": "apps/v1", "kind": "Deployment",
  "metadata": {"name": "other", "name": "web", "strange": 1},
  "spec": {"odd": 1, "odder": 1, "odder": 2, "paused": true, "paused": false,
    "selector": {"matchLabels": {"app": "web"}},
    "template": {"metadata": {"labels": {"app": "web"}},
      "spec": {"containers": [{"name": "web", "image": "web", "curious": 1, "tty": true, "tty": false}]}}}}`;

const IN_YAML = [
  'line 5: key "name" already set in map',
  'line 10: key "odder" already set in map',
  'line 12: key "paused" already set in map',
  'line 22: key "tty" already set in map',
];

const IN_JSON = [
  'duplicate field "metadata.name"',
  'unknown field "metadata.strange"',
  'unknown field "spec.odd"',
  'unknown field "spec.odder"',
  'duplicate field "spec.paused"',
  'unknown field "spec.template.spec.containers[0].curious"',
  'duplicate field "spec.template.spec.containers[0].tty"',
];

const UNKNOWN = [
  'unknown field "metadata.strange"',
  'unknown field "spec.odd"',
  'unknown field "spec.odder"',
  'unknown field "spec.template.spec.containers[0].curious"',
];

const APPLIED = `{"apiVersion": "apps/v1", "kind": "Deployment",
  "spec": {"paused": true, "selector": {"matchLabels": {"app": "web"}},
    "paused": false}}`;

interface Row {
  readonly what: string;
  readonly body: string;
  readonly type: string | undefined;
  readonly writes: readonly (readonly [string, string])[];
  /** The end of the message. */
  readonly refusal: string;
  readonly code: number;
  readonly warnings: readonly string[];
}

const OF_TYPED = [
  ['POST', DEPLOYMENTS],
  ['PUT', WEB],
] as const;
const told = `yaml: unmarshal errors:\n  ${IN_YAML.join('\n  ')}`;

const rows: readonly Row[] = [
  {
    what: 'YAML',
    body: YAML_BODY,
    type: YAML,
    writes: OF_TYPED,
    refusal: `strict decoding error: ${[told, ...UNKNOWN].join(', ')}`,
    code: 400,
    warnings: [...IN_YAML, ...UNKNOWN],
  },
  {
    what: 'JSON',
    body: JSON_BODY,
    type: undefined,
    writes: OF_TYPED,
    refusal: `strict decoding error: ${IN_JSON.join(', ')}`,
    code: 400,
    warnings: IN_JSON,
  },
  {
    what: 'an applied configuration',
    body: APPLIED,
    type: APPLY,
    writes: [['PATCH', `${WEB}?fieldManager=me&force=true`]],
    refusal:
      'error strict decoding YAML: error converting YAML to JSON: yaml: unmarshal errors:\n' +
      '  line 3: key "paused" already set in map',
    code: 400,
    warnings: ['line 3: key "paused" already set in map'],
  },
  {
    what: 'a merge patch',
    body: '{"spec": {"odd": 1, "odd": 2, "paused": true, "paused": false}}',
    type: 'application/merge-patch+json',
    writes: [['PATCH', WEB]],
    refusal:
      'strict decoding error: duplicate field "spec.odd", duplicate field "spec.paused", unknown field "spec.odd"',
    code: 422,
    warnings: [
      'duplicate field "spec.odd"',
      'duplicate field "spec.paused"',
      'unknown field "spec.odd"',
    ],
  },
  {
    what: 'a JSON patch',
    body: `[{"op": "add", "path": "/spec/paused", "value": true, "foo": 1},
      {"op": "add", "path": "/spec/replicas", "path": "/spec/paused", "value": false}]`,
    type: 'application/json-patch+json',
    writes: [['PATCH', WEB]],
    refusal:
      'strict decoding error: json patch unknown field "[0].foo", json patch duplicate field "[1].path"',
    code: 422,
    warnings: ['json patch unknown field "[0].foo"', 'json patch duplicate field "[1].path"'],
  },
];

/** The texts in `299 - "TEXT"` headers. */
const textsOf = (header: string | readonly string[] = []): readonly string[] =>
  [header]
    .flat()
    .map((one) => /^299 - (".*")$/.exec(one)?.[1] ?? one)
    .map((quoted) => JSON.parse(quoted) as string);

describe('fields that are given twice', () => {
  let fixture: Fixture;
  beforeEach(async () => {
    fixture = await createFixture();
    await fixture.json('POST', DEPLOYMENTS, deployment('web'));
  });

  it('in what is sent to a part of an object count as well', async () => {
    await fixture.json('POST', PODS, pod('box'));
    const rows = [
      ['PUT', `${WEB}/scale`, 'Scale', '"spec": {"replicas": 1, "replicas": 2}', 'spec.replicas'],
      ['POST', `${PODS}/box/eviction`, 'Eviction', '"metadata": {}, "metadata": {}', 'metadata'],
      ['POST', `${PODS}/box/binding`, 'Binding', '"target": {}, "target": {}', 'target'],
    ] as const;
    for (const [method, path, kind, fields, field] of rows) {
      const refused = await fixture.json(method, `${path}?fieldValidation=Strict`, `{${fields}}`);
      assert.equal(
        refused['message'],
        `${kind} in version "v1" cannot be handled as a ${kind}: strict decoding error: duplicate field "${field}"`,
      );
    }
  });

  for (const { what, body, type, writes, refusal, code, warnings } of rows) {
    for (const [method, path] of writes) {
      it(`in ${what} of ${method} are refused, warned of or ignored as the request asks`, async () => {
        const headers = type === undefined ? undefined : { 'content-type': type };
        const target = (how: string): string =>
          `${path}${path.includes('?') ? '&' : '?'}dryRun=All${how}`;
        const refused = await fixture.json(
          method,
          target('&fieldValidation=Strict'),
          body,
          headers,
        );
        assert.equal(refused['code'], code);
        const message = String(refused['message']);
        assert.ok(message.endsWith(refusal), message);
        for (const how of ['', '&fieldValidation=Warn']) {
          const { headers: given } = await fixture.ask(method, target(how), body, headers);
          assert.deepEqual(textsOf(given['warning']), warnings);
        }
        const ignored = await fixture.ask(method, target('&fieldValidation=Ignore'), body, headers);
        assert.equal(ignored.headers['warning'], undefined);
      });
    }
  }

  it('warns of whole numbers that it must round', async () => {
    const { ask } = await createFixture();
    const text = JSON.stringify(deployment('web')).replace(
      '"spec":{',
      '"spec":{"minReadySeconds":9007199254740993,',
    );
    const noted = text.replace('"name"', '"annotations":{"a":"9007199254740995"},"name"');
    const answer = await ask('POST', DEPLOYMENTS, Buffer.from(noted));
    const told = [answer.headers['warning'] ?? []].flat().join();
    assert.match(told, /9007199254740993 is stored as 9007199254740992: write it as a string/);
    assert.doesNotMatch(told, /9007199254740995/);
  });

  it('refuses to round a number of a custom resource, unless the request asks for a warning', async () => {
    const { ask } = await createDefiningFixture({ ...GEESE });
    const goose = Buffer.from(
      '{"apiVersion":"birds.example.com/v1","kind":"Goose","metadata":{"name":"a"},"spec":{"id":9007199254740993}}',
    );
    const geese = '/apis/birds.example.com/v1/namespaces/default/geese?dryRun=All&fieldValidation';
    const refused = await ask('POST', `${geese}=Strict`, goose);
    assert.equal(refused.status, 400);
    assert.match(JSON.stringify(refused), /9007199254740993 is stored as/);
    assert.equal((await ask('POST', geese.replace('&fieldValidation', ''), goose)).status, 400);
    assert.equal((await ask('POST', `${geese}=Warn`, goose)).status, 201);
  });

  it('warns of a large number only if it is read back with other digits, and names these', async () => {
    const { ask } = await createDefiningFixture();
    const warningsOf = async (maximum: string): Promise<string> => {
      const text = JSON.stringify(GEESE).replace('"openAPIV3Schema":{', `$&"maximum":${maximum},`);
      const answer = await ask('POST', `${DEFINITIONS}?dryRun=All`, Buffer.from(text));
      assert.equal(answer.status, 201);
      return [answer.headers['warning'] ?? []].flat().join();
    };
    assert.equal(await warningsOf('9223372036854775000'), '');
    assert.match(await warningsOf(`${2n ** 60n}`), /846976 is stored as 1152921504606847000/);
  });
});
