/** Leases, locks and elections: the messages of etcd's Lease, Lock and Election services. */
import { bool, bytes, id, int64, message, nested, repeated, string } from "../protobuf/message.ts";
import { KeyValue, ResponseHeader } from "./kv.ts";

/** The longest lease that etcd grants. */
export const maxLeaseSeconds = 9_000_000_000;

const header = nested(1, ResponseHeader);

export const LeaseGrantRequest = message({ TTL: int64(1), ID: id(2) });
export const LeaseGrantResponse = message({ header, ID: id(2), TTL: int64(3), error: string(4) });
export const LeaseRevokeRequest = message({ ID: id(1) });
export const LeaseRevokeResponse = message({ header });
export const LeaseKeepAliveRequest = message({ ID: id(1) });
export const LeaseKeepAliveResponse = message({ header, ID: id(2), TTL: int64(3) });
export const LeaseTimeToLiveRequest = message({ ID: id(1), keys: bool(2) });
export const LeaseTimeToLiveResponse = message({
  header,
  ID: id(2),
  TTL: int64(3),
  grantedTTL: int64(4),
  keys: repeated(bytes(5)),
});
export const LeaseLeasesRequest = message({});
export const LeaseLeasesResponse = message({ header, leases: repeated(nested(2, message({ ID: id(1) }))) });

export const LockRequest = message({ name: bytes(1), lease: id(2) });
export const LockResponse = message({ header, key: bytes(2) });
export const UnlockRequest = message({ key: bytes(1) });
export const UnlockResponse = message({ header });

export const LeaderKey = message({ name: bytes(1), key: bytes(2), rev: int64(3), lease: id(4) });
export const CampaignRequest = message({ name: bytes(1), lease: id(2), value: bytes(3) });
export const CampaignResponse = message({ header, leader: nested(2, LeaderKey) });
export const LeaderRequest = message({ name: bytes(1) });
export const LeaderResponse = message({ header, kv: nested(2, KeyValue) });
export const ResignRequest = message({ leader: nested(1, LeaderKey) });
export const ResignResponse = message({ header });
export const ProclaimRequest = message({ leader: nested(1, LeaderKey), value: bytes(2) });
export const ProclaimResponse = message({ header });
