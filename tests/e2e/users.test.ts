// People at two real zones: invitations in the browser and the terminal, kubectl, OIDC, and revocation.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page, Route } from 'playwright-core';
import { WebSocket } from 'ws';
import { createRequest } from '../../actors/zone/pki/x509-authority.ts';
import { readKubeconfig } from '../../cli/client/kubeconfig/kubeconfig.ts';
import { askOnce } from '../../cli/access/sign-in-link.ts';
import { startProvider, type TestProvider } from '../actors/api/users/oidc/test-provider.ts';
import {
  assertAccessible,
  assertFits,
  openPage,
  PHONE,
  startBrowser,
} from '../cli/dashboard/browser.ts';
import { clientsOrSkip } from '../clients/clients.ts';
import { PROGRAM } from '../program.ts';
import { somePorts } from '../some-ports.ts';
import { eventually, until } from '../until.ts';
import { run, skein, temporaryDirectory, type Ran } from './cluster.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';

const SLEEPER = ['--image=none', '--command', '--', 'sleep', '1000'];

function outOf({ code, out, err }: Ran): string {
  assert.equal(code, 0, err);
  return out.trim();
}

describe('access for people', function () {
  let peers: SmallZone;
  let home: ReturnType<typeof temporaryDirectory>;
  let program: string;
  let browser: Browser;

  const admin = async (line: string, input = ''): Promise<string> =>
    outOf(await peers.skein('ada', line.split(' '), input));
  const fileOf = (person: string): string => join(home.path, person, '.skein', 'kubeconfig');
  const homeOf = (person: string) => ({
    HOME: join(home.path, person),
    KUBECONFIG: fileOf(person),
  });
  const as = (person: string, line: string): Promise<Ran> => skein(line.split(' '), homeOf(person));
  const kubectl = (person: string, line: string): Promise<Ran> =>
    run(program, line.split(' '), homeOf(person));
  const newPage = async (): Promise<Page> =>
    (await openPage(browser, Date.now(), { viewport: PHONE })).page;

  /** Starts kubectl. Resolves once it has printed something, with a promise of its end. */
  async function startKubectl(person: string, line: string): Promise<{ ended: Promise<unknown> }> {
    const child = spawn(program, line.split(' '), { env: homeOf(person) });
    const ended = once(child, 'close');
    const failed = ended.then(() => assert.fail(`${line}: ${String(child.stderr.read())}`));
    await Promise.race([once(child.stdout, 'data'), failed]);
    child.stdin.end();
    child.stderr.resume();
    return { ended };
  }

  before(async function () {
    program = (await clientsOrSkip(this, '1.36')).kubectl;
    browser = await startBrowser(this);
    home = temporaryDirectory();
    peers = createSmallZone();
    await peers.start('ada', ['--zone=paris']);
    await peers.start('bob', [], await admin('token create --new-zone office'));
    await insist(() => peers.skein('bob', ['zones', 'allow', 'paris', '--admin']));
    await admin('create namespace shop');
    await insist(() => peers.skein('ada', ['run', 'web', '-n', 'shop', ...SLEEPER]));
    await insist(() => peers.skein('ada', ['get', 'nodes', '--zone=office']));
    await admin('wait pod/web -n shop --for condition=Ready');
  });
  after(async () => {
    await browser?.close();
    await peers?.end();
    home?.remove();
  });

  it('takes a user from a link to the dashboard, to kubectl in both zones, and out again', async () => {
    const invited = await peers.skein('ada', ['user', 'invite', 'anna', '--role', 'view']);
    assert.match(invited.err, /█▀/);
    assert.match(invited.err, /A browser will warn.*`skein dashboard publish/);
    const page = await newPage();
    await page.goto(outOf(invited));
    await page.getByRole('button', { name: 'Sign in as anna' }).waitFor();
    assert.doesNotMatch(page.url(), /invite/);
    await assertAccessible(page);
    await assertFits(page);
    await page.getByRole('button', { name: 'Sign in as anna' }).click();
    await page.getByRole('button', { name: 'Add device' }).waitFor();

    const tab = await page.context().newPage();
    await tab.goto(peers.apiOf('ada'));
    await tab.getByRole('main').getByText('ada', { exact: true }).first().waitFor();
    await assertFits(tab);
    assert.deepEqual(await tab.context().cookies(), []);
    await tab.getByRole('button', { name: 'Add device' }).click();
    const command = await tab.getByRole('dialog').locator('code').innerText();
    await assertAccessible(tab);
    const login = command.replace('skein ', '');
    assert.match(
      outOf(await as('anna', login)),
      /^Signed in as anna, with the role view in the whole/,
    );
    assert.equal(statSync(fileOf('anna')).mode & 0o777, 0o600);
    assert.match((await as('anna', login)).err, /already used/);

    assert.match(outOf(await as('anna', 'get nodes --zone office')), /^bob /m);
    assert.match(
      outOf(await kubectl('anna', '--context all get nodes')),
      /ada.*\n.*bob|bob.*\n.*ada/,
    );
    assert.match((await kubectl('anna', '--context office create ns x')).err, /Forbidden/);
    assert.match(await admin('user list'), /^anna +view +\(all\) +active +2 +admin:ada$/m);

    const watches = await Promise.all(
      ['paris', 'office', 'all'].map((zone) =>
        startKubectl('anna', `--context ${zone} get --raw /api/v1/nodes?watch=1`),
      ),
    );
    assert.equal(await admin('user remove anna'), 'user anna removed');
    const refused = await as('anna', 'get nodes --context office');
    assert.match(refused.err, /this login of anna has ended/);
    await Promise.all(watches.map(({ ended }) => ended));
    for (const open of [page, tab])
      await open.getByRole('alert').getByText('This login of anna has ended').waitFor();
    await page.goto(outOf(invited));
    await page.getByRole('heading', { name: 'This link does not work' }).waitFor();
    await page.context().close();
  });

  it("keeps a namespace's user inside it, and cuts their terminals when they are removed", async () => {
    const link = await admin('user invite ben --role edit -n shop');
    const forged = await as('ben', `login ${link.replace(/ca=.*/, `ca=${'0'.repeat(32)}`)}`);
    assert.match(forged.err, /does not have the CA that the link names/);
    const foreign = join(home.path, 'foreign');
    writeFileSync(foreign, await admin('kubeconfig'));
    assert.match(
      (await as('ben', `login ${link} --kubeconfig ${foreign}`)).err,
      /other credentials/,
    );
    outOf(await as('ben', `login ${link}`));
    assert.match(outOf(await kubectl('ben', 'get pods')), /^web /m);
    assert.match((await kubectl('ben', 'get pods -n default')).err, /Forbidden/);

    const page = await newPage();
    await page.goto(outOf(await as('ben', 'user invite')));
    await page.getByRole('button', { name: 'Sign in as ben' }).click();
    await page.getByRole('link', { name: 'Workloads' }).click();
    await page.getByRole('link', { name: /web/ }).first().waitFor();
    const stored = await page.evaluate<string>('JSON.parse(localStorage["skein-login"]).token');
    await page.context().close();
    const exec = 'pods/web/exec?command=sleep&command=1000&stdout=1';
    const open = (origin: string): WebSocket =>
      new WebSocket(
        `${peers.apiOf('ada')}/api/v1/namespaces/shop/${exec}`,
        [
          `base64url.bearer.authorization.k8s.io.${Buffer.from(stored).toString('base64url')}`,
          'v5.channel.k8s.io',
        ],
        { rejectUnauthorized: false, origin, headers: { 'user-agent': 'Mozilla/5.0' } },
      );
    await assert.rejects(once(open('https://other.example.org'), 'open'), /403/);
    const socket = open(peers.apiOf('ada'));
    await once(socket, 'open');
    const closed = once(socket, 'close');
    const { ended } = await startKubectl('ben', 'exec web -- sh -c echo;sleep${IFS}1000');
    await admin('user remove ben');
    await Promise.all([closed, ended]);
  });

  it('shows a user with two roles both namespaces, follows their logs, and signs out', async () => {
    await admin('create namespace blog');
    await insist(() =>
      peers.skein(
        'ada',
        'run news -n blog --image=none --command -- sh -c echo${IFS}printed;sleep${IFS}1000'.split(
          ' ',
        ),
      ),
    );
    outOf(await as('cleo', `login ${await admin('user invite cleo --role edit -n shop')}`));
    const page = await newPage();
    await page.goto(await admin('user invite cleo --role view -n blog --add'));
    await page.getByRole('button', { name: 'Sign in as cleo' }).click();
    await page.getByRole('link', { name: 'Workloads' }).click();
    for (const name of [/web/, /news/]) await page.getByRole('link', { name }).first().waitFor();
    await page.context().close();
    assert.match(await admin('user list'), /^cleo +edit,view +shop,blog +active +2 /m);

    const logs = spawn(process.execPath, [PROGRAM, 'logs', '--all', '-f'], { env: homeOf('cleo') });
    const [line] = await Promise.race([once(logs.stdout, 'data'), once(logs.stderr, 'data')]);
    logs.kill();
    assert.match(String(line), /blog.news.* printed/);
    assert.equal(await admin('user remove cleo -n blog'), 'user cleo removed from namespace blog');
    outOf(await as('cleo', 'logout'));
    assert.equal(existsSync(fileOf('cleo')), false);
    assert.match(await admin('user list'), /^cleo +edit +shop +active +1 /m);
    assert.match((await peers.skein('ada', ['logout'])).err, /There is no login/);
  });

  it('lists the certificate of a signed request before its first use, and revokes it in both zones', async () => {
    const { request, key } = await createRequest('carol');
    const spec = {
      request: Buffer.from(request).toString('base64'),
      signerName: 'kubernetes.io/kube-apiserver-client',
      usages: ['client auth'],
    };
    const path = '/apis/certificates.k8s.io/v1/certificatesigningrequests';
    await peers
      .at('ada')
      .json({ method: 'POST', path, body: { metadata: { name: 'carol' }, spec } });
    const KUBECONFIG = join(peers.directoryOf('ada'), 'kubeconfig');
    outOf(await run(program, ['certificate', 'approve', 'carol'], { KUBECONFIG, HOME: home.path }));
    const listed = await eventually(
      () => admin('certificate list'),
      (text) => text.includes('carol'),
    );
    const { status } = await peers
      .at('ada')
      .json<{ status: { certificate: string } }>({ path: `${path}/carol` });
    const certificate = Buffer.from(status.certificate, 'base64').toString();
    const use = (name: string): Promise<unknown> => {
      const [peer] = readKubeconfig(join(peers.directoryOf(name), 'kubeconfig')).peers;
      return askOnce({ ...peer!, certificate, key }, { path: '/api' });
    };
    await Promise.all([use('ada'), use('bob')]);
    await admin(`certificate revoke ${/^(\w+) +valid +carol /m.exec(listed)![1]}`);
    for (const name of ['ada', 'bob'])
      await assert.rejects(use(name), /certificate \w+ was revoked/);
  });

  it("revokes the copies of an administrator's kubeconfig, and the machine gets a new one", async () => {
    const copy = join(home.path, 'copy');
    writeFileSync(copy, await admin('kubeconfig'));
    const [, id] = /^(\w+) +valid +admin:ada /m.exec(await admin('certificate list'))!;
    await admin(`certificate revoke ${id}`);
    for (const zone of ['paris', 'office']) {
      const { err } = await skein(['get', 'nodes', '--kubeconfig', copy, '--context', zone]);
      assert.match(err, /was revoked on/);
    }
    const { out } = await insist(() => peers.skein('ada', ['certificate', 'list']));
    assert.match(out, /revoked +admin:ada /);
  });

  describe('with an OIDC provider', () => {
    let provider: TestProvider;
    let port: number;
    let link: string;

    before(async () => {
      port = (await somePorts(1))[0]!;
      provider = await startProvider([`${peers.apiOf('ada')}/ui/`, `http://127.0.0.1:${port}/`]);
      const claimMappings = {
        username: { claim: 'email', prefix: 'oidc:' },
        groups: { expression: 'dyn(claims.groups).map(group, "oidc:" + group)' },
      };
      const claimValidationRules = [{ expression: 'claims.sub != "guest"', message: 'no guests' }];
      const signIn = { parameters: { prompt: 'consent' } };
      const jwt = [{ issuer: provider.issuer, signIn, claimMappings, claimValidationRules }];
      const file = {
        apiVersion: 'apiserver.config.k8s.io/v1',
        kind: 'AuthenticationConfiguration',
        jwt,
      };
      link = /https:\S+/.exec(await admin('user oidc -f -', JSON.stringify(file)))![0];
      await admin('create clusterrolebinding staff --clusterrole view --group oidc:staff');
    });
    after(() => provider?.close());

    it('gives skein and kubectl a kubeconfig that refreshes its token', async () => {
      const child = spawn(process.execPath, [PROGRAM, 'login', link, `--port=${port}`], {
        env: homeOf('olga'),
      });
      const ended = once(child, 'close');
      let printed = '';
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (more) => (printed += String(more)));
      await until(
        () => printed,
        () => /https:\S+\n/.test(printed),
      );
      await fetch(await provider.authorize(/https:\S+/.exec(printed)![0], 'olga'));
      await ended;
      assert.match(printed, /Signed in as oidc:olga@example.org/);
      const session = `${fileOf('olga')}.oidc.json`;
      const expire = (): void =>
        writeFileSync(
          session,
          JSON.stringify({ ...JSON.parse(readFileSync(session, 'utf8')), expiresAtMs: 0 }),
        );
      expire();
      const all = await Promise.all(
        [kubectl, as, kubectl].map((client) => client('olga', 'get pods -A')),
      );
      for (const ran of all) assert.match(outOf(ran), /web/);
      assert.ok(provider.state.refreshes > 0);
      assert.doesNotMatch(readFileSync(fileOf('olga'), 'utf8'), /eyJ/);
      provider.removed.add('olga');
      expire();
      assert.match((await kubectl('olga', 'get pods')).err, /has expired: run `skein login` again/);
      outOf(await as('olga', 'logout'));
      assert.deepEqual([fileOf('olga'), session].filter(existsSync), []);
    });

    it('signs in to the dashboard, and says why a user is refused', async () => {
      const signIn = async (account: string): Promise<Page> => {
        const page = await newPage();
        await page.goto(`${peers.apiOf('ada')}/ui/#/workloads`);
        await page.getByRole('button', { name: /^Sign in with 127/ }).click();
        await page.getByRole('textbox', { name: 'Account' }).fill(account);
        await page.getByRole('button', { name: 'Continue' }).click();
        return page;
      };
      await (await signIn('guest')).getByRole('alert').getByText('no guests').waitFor();
      const page = await signIn('otto');
      await page.getByRole('link', { name: /web/ }).first().waitFor();
      assert.equal(page.url(), `${peers.apiOf('ada')}/ui/#/workloads`);
      // A token that has expired sooner than the page expects is refreshed too.
      const token = await provider.sign({ sub: 'otto', exp: 86_400 });
      await page.evaluate(
        `localStorage['skein-login'] = JSON.stringify({ ...JSON.parse(localStorage['skein-login']), token: '${token}' })`,
      );
      await page.reload();
      await page.getByRole('link', { name: /web/ }).first().waitFor();
      // A refresh that ends after the sign-out must not sign in again.
      const held = new Promise<Route>(
        (resolve) => void page.route('**/sign-in', resolve, { times: 1 }),
      );
      await page.clock.setFixedTime(Date.now() + 600_000);
      await page.getByRole('link', { name: /web/ }).first().click();
      const refresh = await held;
      await page.getByRole('button', { name: 'Sign out' }).click();
      await refresh.continue();
      await page.evaluate("navigator.locks.request('skein-login', () => undefined)");
      await page.reload();
      await page.getByRole('heading', { name: 'Sign in' }).waitFor();
    });

    it('says that an ID token has expired, and refuses all once the provider is removed', async () => {
      const entry = {
        name: 'ada',
        server: peers.apiOf('ada'),
        skipVerification: true,
        namespace: '',
      };
      const claims = { sub: 'o', email: 'o@example.org', groups: [] };
      const use = async (more = {}): Promise<unknown> =>
        askOnce({ ...entry, token: await provider.sign({ ...claims, ...more }) }, { path: '/api' });
      await use();
      await assert.rejects(use({ exp: 86_400 }), /expired on 1970-01-02T00:00:00Z: sign in again/);
      await admin('user oidc --remove');
      await assert.rejects(use(), /Unauthorized/);
    });
  });

  describe('when the zone that invited a user is down', () => {
    it('continues in the other zone', async () => {
      outOf(await as('dora', `login ${await admin('user invite dora --role admin')}`));
      await peers.stop('ada');
      const { out, err } = await as('dora', 'get nodes');
      assert.match(err, /asking zone office instead/);
      assert.match(out, /^bob /m);
      outOf(await kubectl('dora', '--context office create namespace rescue'));
    });
  });
});
