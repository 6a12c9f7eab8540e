// `skein credential create`, `list`, `revoke` and `token`: credentials with which CI deploys one Compose project.

import type { CiCredential, CredentialId } from '../ci/ci-credential.ts';
import { confineNamespace } from '../ci/confined-namespace.ts';
import { requestIdToken } from '../ci/id-token.ts';
import {
  createOidcCredential,
  findOidcIdentity,
  listOidcCredentials,
  revokeOidcCredential,
} from '../ci/oidc-credential.ts';
import {
  createSecretCredential,
  listSecretCredentials,
  userNameOf,
} from '../ci/secret-credential.ts';
import type { Client } from '../../client/client.ts';
import {
  destinationOf,
  optionalProjectOf,
  projectFlags,
  projectNamespace,
  projectHeadOf,
} from '../project-flags.ts';
import {
  CREDENTIAL_VARIABLE,
  encodeCredential,
} from '../../client/kubeconfig/credential-variable.ts';
import { kubeconfigText } from '../../client/kubeconfig/kubeconfig-text.ts';
import { formatTable, visible } from '../../output/table.ts';
import type { Command, Invocation } from '../../shell/command.ts';
import { agoText } from '../../shell/ages.ts';
import { refused, wrongUsage } from '../../shell/failure.ts';
import { revoke as revokeAccess } from '../../access/revocation.ts';
import { expectNoArguments, onlyArgument } from '../../shell/argument-checks.ts';

const DNS_LABEL = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;
/** The name of an invited user has at most this many characters. */
const USER_NAME_LIMIT = 63;

function checkedName(what: string, value: string): string {
  if (DNS_LABEL.test(value)) return value;
  const sentence = `${JSON.stringify(value)} is not the name of a ${what}: use 1 to 63 of a-z, 0-9 and -.`;
  throw wrongUsage(sentence);
}

/** The Compose files are needed only if no flag names the project or its namespace. */
function credentialIdOf(
  invocation: Invocation,
): CredentialId & { readonly context: string | undefined } {
  const { args } = invocation;
  const given = onlyArgument(args, 'Specify one name for the credential, such as github.');
  const name = checkedName('credential', given);
  const named = args.text('project-name') ?? args.text('namespace');
  const project =
    named === undefined
      ? projectHeadOf(invocation)
      : (optionalProjectOf(invocation) ?? { name: named });
  return {
    name,
    context: destinationOf(project).context,
    namespace: checkedName('namespace', projectNamespace(invocation, project)),
  };
}

/** With '', those of all namespaces. */
async function listCredentials(
  client: Client,
  namespace: string,
): Promise<readonly CiCredential[]> {
  const all = [
    ...(await listSecretCredentials(client)),
    ...(await listOidcCredentials(client, namespace)),
  ];
  return all.filter((one) => namespace === '' || one.namespace === namespace);
}

const findCredential = async (
  client: Client,
  id: CredentialId,
): Promise<CiCredential | undefined> =>
  (await listCredentials(client, id.namespace)).find(({ name }) => name === id.name);

const create: Command = {
  name: 'credential create',
  summary: `Print a ${CREDENTIAL_VARIABLE} with which CI can deploy this project, and nothing else`,
  usage: 'NAME',
  flags: {
    ...projectFlags,
    issuer: { value: 'URL', help: "instead of a secret, accept this OIDC provider's ID tokens" },
    subject: { value: 'SUB', help: 'with --issuer: the claim `sub` that the tokens must have' },
  },
  asksPeer: true,
  examples: [
    'skein credential create github',
    'skein credential create main --issuer https://ci.example.org --subject repo:acme/shop:ref:main',
  ],
  run: async (invocation) => {
    const { args, terminal } = invocation;
    const issuer = args.text('issuer');
    const subject = args.text('subject');
    if ((issuer !== undefined || subject !== undefined) && !(issuer && subject))
      throw wrongUsage('Give both --issuer and --subject a value, or leave both out.');
    const id = credentialIdOf(invocation);
    const { namespace, name } = id;
    if (issuer === undefined && userNameOf(id).length > USER_NAME_LIMIT) {
      const sentence = `The user name ${userNameOf(id)} would have more than ${USER_NAME_LIMIT} characters: choose a shorter name or namespace.`;
      throw wrongUsage(sentence);
    }
    const { client } = await invocation.session(id.context);
    const revocation = `\`skein credential revoke ${name} -n ${namespace}\``;
    if ((await findCredential(client, id)) !== undefined) {
      throw refused(
        `Namespace ${namespace} already has a credential ${name}. Choose another name, or run ${revocation} first.`,
      );
    }
    const identity =
      issuer && subject ? await findOidcIdentity(client, issuer, subject) : undefined;
    const level = await confineNamespace(client, namespace);
    const { current, contexts } =
      identity === undefined
        ? await createSecretCredential(client, id)
        : await createOidcCredential(client, id, identity);
    terminal.makeOutputPrivate?.();
    terminal.out(`${encodeCredential(kubeconfigText(current, contexts, 'skein-ci'))}\n`);
    const secrecy =
      identity === undefined ? 'It is a secret, and is shown only once' : 'It contains no secret';
    terminal.err(
      `Store this line in the CI variable ${CREDENTIAL_VARIABLE}. ${secrecy}.\n` +
        `It deploys through ${current.server} to namespace ${namespace}, which enforces the Pod Security level ${level}.\n` +
        `To end it, run ${revocation}.\n`,
    );
  },
};

const list: Command = {
  name: 'credential list',
  summary: 'Show the credentials for CI',
  usage: '',
  flags: { namespace: { short: 'n', value: 'NAME', help: 'only those of this namespace' } },
  asksPeer: true,
  run: async (invocation) => {
    const { args, terminal } = invocation;
    expectNoArguments(args);
    const given = args.text('namespace');
    const scope = given === undefined ? '' : checkedName('namespace', given);
    const found = await listCredentials((await invocation.session()).client, scope);
    const rows = found.map(({ namespace, name, type, user, createdAt }) => [
      namespace,
      name,
      type,
      visible(user),
      agoText(createdAt, Date.now()),
    ]);
    terminal.out(formatTable([['NAMESPACE', 'NAME', 'TYPE', 'USER', 'AGE'], ...rows]));
  },
};

const revoke: Command = {
  name: 'credential revoke',
  summary: 'End a credential for CI; the project keeps running',
  usage: 'NAME',
  flags: projectFlags,
  asksPeer: true,
  examples: ['skein credential revoke github', 'skein credential revoke github -n shop'],
  run: async (invocation) => {
    const id = credentialIdOf(invocation);
    const { client } = await invocation.session(id.context);
    const found = await findCredential(client, id);
    if (found === undefined) {
      throw refused(
        `Namespace ${id.namespace} has no credential ${id.name}: \`skein credential list\` shows them.`,
      );
    }
    if (found.type === 'oidc') await revokeOidcCredential(client, id);
    else await revokeAccess({ client, terminal: invocation.terminal }, 'users', userNameOf(id));
    invocation.terminal.out(`credential ${id.name} of namespace ${id.namespace} revoked\n`);
  },
};

export const credentialTokenCommand: Command = {
  name: 'credential token',
  summary: "Print the CI job's ID token as an ExecCredential; a credential with --issuer runs this",
  usage: '--audience AUDIENCE',
  flags: { audience: { value: 'AUDIENCE', help: 'the audience that the cluster expects' } },
  asksPeer: false,
  run: async ({ args, terminal }) => {
    const audience = args.text('audience');
    if (!audience || args.positionals.length > 0) throw wrongUsage('Specify --audience.');
    terminal.out(`${JSON.stringify(await requestIdToken(terminal.environment, audience))}\n`);
  },
};

export const credentialCommands: readonly Command[] = [create, list, revoke];
