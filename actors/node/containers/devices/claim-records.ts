// This machine's records of prepared ResourceClaims, so that a restarted peer can release their devices.

/** A device that a DRA driver prepared for the listed requests, or for all requests if none is listed. */
export interface PreparedDevice {
  readonly requests: readonly string[];
  readonly cdiNames: readonly string[];
}

export interface ClaimRecord {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  /** The DRA drivers that were asked to prepare the claim. */
  readonly drivers: readonly string[];
  /** DRIVER/POOL/DEVICE, without devices that the claim has only for admin access. */
  readonly devices: readonly string[];
  /** The pods on this node that use the claim. */
  readonly pods: readonly string[];
  /** Undefined until all DRA drivers have prepared the claim. */
  readonly prepared?: readonly PreparedDevice[];
}
