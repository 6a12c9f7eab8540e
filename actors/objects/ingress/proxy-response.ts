// The port for the request of `skein why URL`, which goes to an ingress proxy or straight to a pod.

export interface ProxyTarget {
  readonly address: string;
  readonly port: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Default: 10 s. */
  readonly timeoutMs?: number;
}

export type ProxyResponse =
  | { readonly error: string; readonly isTimeout?: boolean }
  | {
      readonly status: number;
      /** Until the headers came. */
      readonly durationMs?: number;
      readonly location?: string | undefined;
      /** Why a browser would refuse the certificate. `isUntrusted`: only because it does not know the issuer. */
      readonly certificate?:
        | { readonly problem: string; readonly isUntrusted: boolean }
        | undefined;
    };

/** Sends one GET request, follows no redirect, and reads no body. Never rejects. */
export type RequestProxy = (url: URL, target: ProxyTarget) => Promise<ProxyResponse>;
