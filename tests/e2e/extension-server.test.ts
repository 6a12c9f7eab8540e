// An extension API server runs as a pod, is installed with three objects, and is queried by kubectl through another
// peer.

import assert from 'node:assert/strict';
import type { ConfigMap } from 'kubernetes-types/core/v1.d.ts';
import type { APIService } from '../../actors/kinds/apiregistration/api-service-fields.ts';
import { createAuthority } from '../actors/api/certificates.ts';
import { createSmallZone, type SmallZone } from './small-zone.ts';
import { eventually } from '../until.ts';

/** Serves one kind, and reports the requesting user and the client certificate. */
const SERVER = `
const { createServer } = require('node:https');
const { KEY: key, CERT: cert, CA: ca, SKEIN_POD_IP, SKEIN_PORT_HTTPS } = process.env;
const goose = (asked) => ({
  apiVersion: 'birds.example.com/v1',
  kind: 'Goose',
  metadata: { name: 'akka', namespace: 'default', annotations: asked },
});
const resources = [
  { name: 'geese', singularName: 'goose', kind: 'Goose', namespaced: true, verbs: ['get', 'list'] },
];
createServer({ key, cert, ca, requestCert: true, rejectUnauthorized: true }, (request, response) => {
  const user = request.headers['x-remote-user'];
  const proxy = request.socket.getPeerCertificate().subject.CN;
  const body = request.url.endsWith('/v1')
    ? { kind: 'APIResourceList', apiVersion: 'v1', groupVersion: 'birds.example.com/v1', resources }
    : goose({ user, proxy });
  response.setHeader('content-type', 'application/json');
  response.end(JSON.stringify(body));
}).listen(Number(SKEIN_PORT_HTTPS), SKEIN_POD_IP);
`;

const SERVICES = '/apis/apiregistration.k8s.io/v1/apiservices';
const NAME = 'v1.birds.example.com';

describe('an API server of a user', () => {
  let zone: SmallZone;
  before(async () => {
    zone = createSmallZone();
    await zone.start('one');
    await zone.start('two');
  });
  after(() => zone.end());

  const post = (path: string, body: object) => zone.at('one').json({ method: 'POST', path, body });
  const available = async () => {
    const { status } = await zone.at('two').json<APIService>({ path: `${SERVICES}/${NAME}` });
    const [condition] = status?.conditions ?? [];
    return `${condition?.status} ${condition?.reason}`;
  };

  it('is found, asked and told who asks, as soon as its pod is ready', async () => {
    const authority = await createAuthority();
    const serving = await authority.issue('CN=birds', 'server', ['birds.default.svc']);
    const config = '/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication';
    const { data } = await eventually(
      () =>
        zone
          .at('one')
          .json<ConfigMap>({ path: config })
          .catch((): ConfigMap => ({})),
      (map) => map.data !== undefined,
    );
    await post(SERVICES, {
      metadata: { name: NAME },
      spec: {
        group: 'birds.example.com',
        version: 'v1',
        groupPriorityMinimum: 100,
        versionPriority: 10,
        service: { namespace: 'default', name: 'birds' },
        caBundle: Buffer.from(authority.certificate).toString('base64'),
      },
    });
    await eventually(available, (told) => told === 'False ServiceNotFound');
    await post('/api/v1/namespaces/default/services', {
      metadata: { name: 'birds' },
      spec: { selector: { app: 'birds' }, ports: [{ port: 443, targetPort: 'https' }] },
    });
    const env = {
      KEY: serving.key,
      CERT: serving.certificate,
      CA: data!['requestheader-client-ca-file']!,
    };
    await post('/api/v1/namespaces/default/pods', {
      metadata: { name: 'birds', labels: { app: 'birds' } },
      spec: {
        nodeName: 'one',
        terminationGracePeriodSeconds: 1,
        containers: [
          {
            name: 'main',
            image: 'none',
            command: [process.execPath, '-e', SERVER],
            env: Object.entries(env).map(([name, value]) => ({ name, value })),
            ports: [{ name: 'https', containerPort: 8443 }],
          },
        ],
      },
    });
    await eventually(available, (told) => told === 'True Passed');
    const { out } = await eventually(
      () => zone.skein('two', ['get', 'geese', 'akka', '-o', 'json']),
      ({ code }) => code === 0,
    );
    const { metadata } = JSON.parse(out) as { metadata: { annotations: Record<string, string> } };
    const { user, proxy } = metadata.annotations;
    assert.match(user!, /^admin:/);
    assert.equal(proxy, 'front-proxy-client');
  });

  it('is told by the doctor when its certificate ends soon, like a webhook that is not there', async () => {
    const configurations = '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations';
    const rule = { apiGroups: [''], apiVersions: ['v1'], resources: ['configmaps'] };
    await post(configurations, {
      metadata: { name: 'gone' },
      webhooks: [
        {
          name: 'gone.example.com',
          clientConfig: { service: { namespace: 'default', name: 'gone' } },
          rules: [{ ...rule, operations: ['CREATE'] }],
          objectSelector: { matchLabels: { judged: 'yes' } },
          sideEffects: 'None',
          admissionReviewVersions: ['v1'],
        },
      ],
    });
    const map = { metadata: { name: 'a', labels: { judged: 'yes' } } };
    const maps = '/api/v1/namespaces/default/configmaps';
    await assert.rejects(post(maps, map), /failed calling webhook "gone.example.com"/);
    const { code, out } = await zone.skein('two', ['doctor']);
    assert.equal(code, 1);
    assert.match(
      out,
      /webhook "gone.example.com" of validatingwebhookconfiguration gone fails: 1 request refused since .*service\/gone in "default" is not present.* kubectl delete validatingwebhookconfiguration gone/,
    );
    assert.match(
      out,
      /certificate of birds.default.svc:443 expires at .*, and apiservice v1.birds.example.com needs it/,
    );
    const metrics = await zone.at('one').stream({ path: '/metrics' });
    assert.match(
      (await metrics.toArray()).join(''),
      /^apiserver_admission_webhook_rejection_count\{name="gone.example.com",type="validating",operation="CREATE",error_type="calling_webhook_error",rejection_code="503"\} 1$/m,
    );
  });
});
