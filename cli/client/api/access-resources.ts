// The API resources for users, tokens and certificates.

import { skeinCollection, type SendJson } from './collection.ts';
import type {
  AuthenticationSettings,
  AuthorityRotation,
  CredentialObject,
  CurrentLogin,
  Invitation,
  JoinToken,
  LoginStatus,
  UserObject,
} from '../../../actors/index.ts';

export const accessResources = (send: SendJson) => ({
  users: skeinCollection<UserObject>(send, 'User', 'users'),
  invitations: skeinCollection<Invitation, { readonly spec: object }>(
    send,
    'Invitation',
    'invitations',
  ),
  logins: skeinCollection<{ readonly status: LoginStatus }, { readonly spec: object }>(
    send,
    'Login',
    'logins',
  ),
  currentLogin: skeinCollection<{ readonly status: CurrentLogin }>(send, 'Login', 'logins'),
  joinTokens: skeinCollection<JoinToken, { readonly spec: object }>(
    send,
    'JoinToken',
    'jointokens',
  ),
  bearerTokens: skeinCollection<CredentialObject, { readonly spec: object }>(
    send,
    'BearerToken',
    'bearertokens',
  ),
  clientCertificates: skeinCollection<CredentialObject>(
    send,
    'ClientCertificate',
    'clientcertificates',
  ),
  authorityRotations: skeinCollection<
    AuthorityRotation,
    { readonly spec: { readonly finish: boolean } }
  >(send, 'AuthorityRotation', 'authorityrotations'),
  authenticationConfigurations: skeinCollection<AuthenticationSettings, { readonly spec: object }>(
    send,
    'AuthenticationConfiguration',
    'authenticationconfigurations',
  ),
});
