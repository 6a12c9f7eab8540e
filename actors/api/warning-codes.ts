// The codes of the API's warnings. `tests/cli/warnings.test.ts` says why none means loss, a leak or a wrong result.

export type ApiWarningCode =
  | 'as-in-kubernetes'
  | 'claim-growth'
  | 'class-kept'
  | 'forced-deletion'
  | 'home-decides'
  | 'idle-field'
  | 'image-in-one-zone'
  | 'incomplete'
  | 'invalid-restored'
  | 'key-kept'
  | 'large-manifest'
  | 'locked-out'
  | 'not-mirrored'
  | 'number-rounded'
  | 'old-certificate'
  | 'other-objects'
  | 'port-closed'
  | 'protection-gap'
  | 'rule-ignored'
  | 'stale-read'
  | 'stays-in-zone';

export type ApiWarning = string & { readonly hasCode: true };

/** The warnings that Kubernetes sends too keep their exact text, which programs may compare. */
export const apiWarning = (code: ApiWarningCode, text: string): ApiWarning =>
  (code === 'as-in-kubernetes' ? text : `[${code}] ${text}`) as ApiWarning;
