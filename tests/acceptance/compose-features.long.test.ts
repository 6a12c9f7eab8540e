// Compose projects on real containers: names and ports, networks, volumes, uploads, failures and removal.

import assert from 'node:assert/strict';
import { eventually } from '../until.ts';
import { MACHINES, prepareComposeSite, runOnLaptop, writeOnLaptop } from './compose-site.ts';
import { useSite } from './site-fixture.ts';

/** nginx resolves its upstream only once, and the backend declares no port. */
const PROXY = `daemon off; pid /tmp/nginx.pid; error_log stderr; user nobody nogroup; events {}
http { access_log off; server { listen 80; location / { proxy_pass http://my_api:9000; } } }`;

const BASE = `
services:
  proxy:
    image: nginx
    ports: ['8080:80']
    networks: [front]
    volumes: ['./nginx.conf:/etc/nginx/nginx.conf:ro']
    depends_on: { my_api: { condition: service_healthy } }
  my_api:
    image: busybox:uclibc
    init: true
    command: [sh, -c, 'mkdir /www; echo "$$VERSION $$(cat /run/secrets/word /site/a/b.txt)" > /www/index.html; exec httpd -f -p 9000 -h /www']
    environment: { VERSION: '\${VERSION:-one}' }
    healthcheck: { test: 'wget -qO- 127.0.0.1:\${CHECKED:-9000}', interval: 2s }
    networks: [front, back]
    secrets: [word]
    volumes: ['./site:/site:ro']
networks: { front: {}, back: { internal: true } }
secrets: { word: { file: word.txt } }
`;

const STORE = `
services:
  store:
    image: nginx
    container_name: files
    networks: [back]
    volumes: ['pages:/www']
volumes: { pages: {} }
`;

describe('a Compose project on real machines', function () {
  const site = useSite(this, MACHINES);
  const run = (script: string): Promise<string> => runOnLaptop(site(), `cd app; ${script}`);
  const failure = (script: string): Promise<string> => run(`if ${script}; then exit 1; fi`);
  const fetchIn = (service: string, url: string): string =>
    `skein exec -n app deploy/${service} -- timeout 3 wget -qO- ${url}`;
  let url = '';

  before(async () => {
    await prepareComposeSite(site());
    const [link] = /^https:\S+$/m.exec(
      await site().machine('m1').run('skein user invite dev --role admin'),
    )!;
    writeOnLaptop(site(), {
      'app/compose.yaml': BASE,
      'app/compose.override.yaml': STORE,
      'app/nginx.conf': PROXY,
      'app/word.txt': 'secret-',
      'app/site/a/b.txt': 'upload',
    });
    await run(`skein login ${link}`);
  });

  it('prints the URL of a published port, behind which names resolve on any port', async () => {
    const output = await run('skein deploy');
    [url] = /http:\/\/[\d.]+:8080/.exec(output) ?? assert.fail(output);
    assert.equal(await run(`curl -sS ${url}`), 'one secret-upload\n');
    assert.doesNotMatch(output, /Warning/);
  });

  it("fills a new volume from the image, and keeps other networks' services out", async () => {
    assert.match(await run(fetchIn('my-api', 'http://files')), /Welcome to nginx/);
    await failure(fetchIn('proxy', 'http://files'));
  });

  it('fails no request of a client that keeps an address, while its backend is replaced', async () => {
    const load = `(while [ ! -f done ]; do curl -sS -m 5 ${url}; done > answers 2>&1) &`;
    const output = await run(`${load} VERSION=two skein deploy; sleep 3; touch done; wait`);
    assert.match(output, /^update +my_api: environment\n(?!update)/);
    assert.equal(await run('sort -u answers'), 'one secret-upload\ntwo secret-upload\n');
  });

  it('rolls back a version that does not become healthy', async () => {
    const output = await failure('VERSION=three CHECKED=9001 skein deploy');
    assert.match(output, /Connection refused[^]*my_api failed: it is not healthy.*Rolled back/);
    assert.equal(await run(`curl -sS ${url}`), 'two secret-upload\n');
    assert.match(await run('VERSION=two skein deploy'), /^no changes/);
  });

  it('does not stop a single writer whose new image does not exist', async () => {
    await run(`skein exec -n app deploy/store -- sh -c 'echo written > /www/index.html'`);
    writeOnLaptop(site(), { 'app/compose.override.yaml': STORE.replace('nginx', 'nginx:absent') });
    const pods = 'skein get -n app pods -l app=store -o name';
    const before = await run(pods);
    assert.match(
      await failure('VERSION=two skein deploy'),
      /store failed: its image nginx:absent cannot be pulled/,
    );
    assert.equal(await run(pods), before);
    await eventually(
      () => run(`${fetchIn('my-api', 'http://store')} || true`),
      (text) => text === 'written\n',
    );
  });

  it("runs a command with a service's variables, secrets and files, and reports its end", async () => {
    const script = `'echo $VERSION $(cat /run/secrets/word /site/a/b.txt); exit 3'`;
    assert.equal(
      await run(`VERSION=two skein compose run --rm my_api sh -c ${script} || echo $?`),
      'two secret-upload\n3\n',
    );
    assert.match(await failure('skein compose run my_api nonsense'), /did not start: .*nonsense/);
    const deleting = `until grep -q begun /tmp/run.out; do sleep 1; done; skein delete pods -n app -l skein.dev/compose-one-off`;
    await run(
      `skein compose run my_api sh -c 'echo begun; exec sleep inf' >/tmp/run.out & ${deleting}; if wait $!; then exit 1; fi`,
    );
  });

  it('stops a service until it is started or deployed, and restarts it', async () => {
    assert.match(
      await run('skein compose stop proxy; skein compose ps proxy'),
      /proxy +not running/,
    );
    assert.match(await run('skein compose start proxy; skein compose ps proxy'), /proxy +running/);
    assert.match(
      await run('skein compose stop proxy; VERSION=two skein compose up -d proxy'),
      /^start +proxy/m,
    );
    const before = await run('skein compose ps -q proxy');
    await run('skein compose restart proxy');
    const fetch = 'skein compose exec my_api wget -qO- 127.0.0.1:9000';
    assert.equal(await run(`${fetch} </dev/null`), 'two secret-upload\n');
    assert.notEqual(await run('skein compose ps -q proxy'), before);
  });

  it('removes a service with the file, and its volume only on request', async () => {
    const kinds = 'skein get -n app deploy,svc,pvc,networkpolicy -o name';
    assert.match(
      await run('rm compose.override.yaml; skein deploy'),
      /remove +store[^]*--delete-volumes/,
    );
    assert.doesNotMatch(await run(kinds), /store|files/);
    assert.match(await run(kinds), /pages/);
    assert.match(await run('skein deploy --delete-volumes'), /delete +volume pages/);
    await eventually(
      () => run(kinds),
      (text) => !text.includes('pages'),
    );
  });

  it('says who has the port that a second project wants', async () => {
    assert.match(
      await failure('skein deploy -p second'),
      /cannot publish port 8080\/TCP: Service app\/proxy-published has it/,
    );
    await run('skein undeploy -p second');
  });

  it('reports a one-shot service that fails, and runs it again', async () => {
    writeOnLaptop(site(), {
      'app/job.yaml': `services: { once: { image: 'busybox:uclibc', restart: "no", command: [sh, -c, 'echo no luck; exit 3'] } }`,
    });
    for (let count = 0; count < 2; count++)
      assert.match(
        await failure('skein deploy -p job -f job.yaml'),
        /^run +once[^]*no luck[^]*once failed/m,
      );
    await run('skein undeploy -p job');
  });

  it('retries a crashing service once its cause is fixed elsewhere', async () => {
    const client = `{ image: 'busybox:uclibc', init: true, command: [sh, -c, 'wget -qO- http://server && exec sleep inf'] }`;
    const deploy = 'skein deploy -p retry -f retry.yaml';
    writeOnLaptop(site(), { 'app/retry.yaml': `services:\n  client: ${client}\n` });
    assert.match(await failure(deploy), /client failed: its container keeps exiting/);
    await run(`echo '  server: { image: nginx }' >> retry.yaml`);
    assert.match(await run(deploy), /^client +1\/1 ready/m);
    await run('skein undeploy -p retry');
  });

  it('leaves nothing behind', async () => {
    await run('skein undeploy');
    const left =
      'skein get -A pods,deploy,svc,secrets,configmaps,jobs -l skein.dev/compose-project -o name 2>/dev/null';
    await eventually(
      () => run(left),
      (text) => text === '',
    );
  });
});
