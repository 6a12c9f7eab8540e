// Passes the registry logins of `docker login` or `podman login` on to the cluster, as a pull secret of the project.

import { join } from 'node:path';
import { z } from 'zod';
import { matchesImage } from '../../../actors/index.ts';
import { orUndefined, runProgram } from '../../../runtime/index.ts';
import type { Terminal } from '../../shell/terminal.ts';
import { readOptionalFile } from './local-files.ts';
import type { ProjectObjects } from './project-objects.ts';
import { recordMetadata } from './project-records.ts';
import { RECORD_LABEL } from '../translate/names.ts';
import { refused } from '../../shell/failure.ts';

const HELPER_TIMEOUT_MS = 60_000;
const KEY = '.dockerconfigjson';

const configSchema = z.object({
  auths: z
    .record(
      z.string(),
      z.object({ auth: z.string().optional(), identitytoken: z.string().optional() }),
    )
    .default({}),
  credHelpers: z.record(z.string(), z.string()).default({}),
  credsStore: z.string().optional(),
});
type DockerConfig = z.infer<typeof configSchema>;
const helperReply = z.object({ Username: z.string(), Secret: z.string() });

const parseJson = <T>(schema: z.ZodType<T>, text: string): T | undefined =>
  orUndefined(() => schema.parse(JSON.parse(text)));

function configsOf({ environment }: Terminal): readonly DockerConfig[] {
  const { HOME, USERPROFILE, DOCKER_CONFIG, REGISTRY_AUTH_FILE, XDG_RUNTIME_DIR } = environment;
  const home = HOME ?? USERPROFILE;
  const docker = DOCKER_CONFIG ?? (home && join(home, '.docker'));
  return [
    docker && join(docker, 'config.json'),
    REGISTRY_AUTH_FILE,
    XDG_RUNTIME_DIR && join(XDG_RUNTIME_DIR, 'containers/auth.json'),
    home && join(home, '.config/containers/auth.json'),
  ].flatMap((path) => {
    const bytes = path ? readOptionalFile(path) : undefined;
    return (bytes && parseJson(configSchema, new TextDecoder().decode(bytes))) ?? [];
  });
}

export interface RegistryLogin {
  readonly server: string;
  /** `USER:PASSWORD` in base64. */
  readonly auth: string;
}

/** With this user, a credential helper says that its secret is an identity token. */
const TOKEN_USER = '<token>';
/** Azure's registry takes an identity token as the password of this user. */
const AZURE_TOKEN_USER = '00000000-0000-0000-0000-000000000000';

/** A pull secret has only a user and a password. */
function loginOf(server: string, user: string, secret: string): RegistryLogin {
  if (user === TOKEN_USER && !/\.azurecr\.[a-z]+(\/|$)/.test(server))
    throw refused(
      `Your login for ${server} is an identity token, with which a cluster cannot pull. Log in with a user and an access token, or set x-skein.pull_secret.`,
    );
  const name = user === TOKEN_USER ? AZURE_TOKEN_USER : user;
  return { server, auth: Buffer.from(`${name}:${secret}`).toString('base64') };
}

/** The user's login for the registry of this image. Asks the credential helper, if the configuration names one. */
export async function findLogin(
  terminal: Terminal,
  image: string,
): Promise<RegistryLogin | undefined> {
  for (const { auths, credHelpers, credsStore } of configsOf(terminal)) {
    const server = Object.keys({ ...credHelpers, ...auths }).find((one) =>
      matchesImage(one, image),
    );
    if (server === undefined) continue;
    const helper = credHelpers[server] ?? credsStore;
    const { auth, identitytoken } = auths[server] ?? {};
    const ran =
      helper &&
      (await runProgram(`docker-credential-${helper}`, ['get'], {
        input: server,
        env: terminal.environment,
        timeoutMs: HELPER_TIMEOUT_MS,
        signal: terminal.interrupted,
      }));
    const reply = ran && ran.ok ? parseJson(helperReply, ran.value) : undefined;
    if (reply !== undefined) return loginOf(server, reply.Username, reply.Secret);
    if (identitytoken) return loginOf(server, TOKEN_USER, identitytoken);
    if (auth) return { server, auth };
  }
  return undefined;
}

/** Matched against `USER:PASSWORD`: the logins of ECR, Google, Azure, GitLab CI and GitHub Actions. */
const SHORT_LIVED: readonly (readonly [RegExp, string])[] = [
  [/^AWS:/, 'within 12 hours'],
  [/^(oauth2accesstoken|_dcgcloud_token):/, 'within an hour'],
  [/^0{8}(-0{4}){3}-0{12}:/, 'within 3 hours'],
  [/^gitlab-ci-token:|^[^:]*:ghs_/, 'with its CI job'],
];

/** When a login that is evidently short-lived expires. */
export function loginLifetime({ auth }: RegistryLogin): string | undefined {
  const login = Buffer.from(auth, 'base64').toString();
  return SHORT_LIVED.find(([pattern]) => pattern.test(login))?.[1];
}

export const loginSecretName = (objects: ProjectObjects): string =>
  recordMetadata(objects, 'registry-login').name;

/** The logins that earlier deployments have stored. */
export async function storedLogins(objects: ProjectObjects): Promise<readonly RegistryLogin[]> {
  const [secret] = await objects.list<{ readonly data?: Record<string, string> }>('Secret', {
    [RECORD_LABEL]: 'registry-login',
  });
  const config = parseJson(
    configSchema,
    Buffer.from(secret?.data?.[KEY] ?? '', 'base64').toString(),
  );
  return Object.entries(config?.auths ?? {}).map(([server, { auth = '' }]) => ({ server, auth }));
}

export async function storeLogin(objects: ProjectObjects, login: RegistryLogin): Promise<void> {
  const entries = [...(await storedLogins(objects)), login].map(
    ({ server, auth }) => [server, { auth }] as const,
  );
  await objects.apply({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: recordMetadata(objects, 'registry-login'),
    type: 'kubernetes.io/dockerconfigjson',
    stringData: { [KEY]: JSON.stringify({ auths: Object.fromEntries(entries) }) },
  });
}
