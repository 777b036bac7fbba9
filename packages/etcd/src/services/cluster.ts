/**
 * etcd's Cluster service. Unless the cluster has a membership like etcd's, a member can be added only when its node runs,
 * because the node needs a certificate and a folder first.
 */
import { codes, etcdError, GrpcError } from "../errors.ts";
import {
  MemberAddRequest,
  MemberAddResponse,
  MemberListRequest,
  MemberPromoteRequest,
  MemberRemoveRequest,
  MembersResponse,
  MemberUpdateRequest,
  type Member,
} from "../messages/cluster.ts";
import type { Draft } from "../protobuf/message.ts";
import { unary, type Call, type Method } from "../server/method.ts";
import { asked, requireWanted } from "../server/asking.ts";
import type { Administration, Context, MemberView } from "./context.ts";

const path = "/etcdserverpb.Cluster";

export function clusterMethods(context: Context): readonly Method[] {
  const { membership } = context.cluster;
  const members = async () => ({ header: context.header(), members: (await context.members()).map(messageOf) });
  const admit = (call: Call) => context.access.requireAdministration(call).then(() => requireWanted(call));
  const memberOf = async (id: bigint): Promise<MemberView> => {
    const member = (await context.members()).find((each) => each.id === id);
    if (member === undefined) throw etcdError("memberNotFound");
    return member;
  };
  return [
    unary(`${path}/MemberList`, ["/v3/cluster/member/list"], MemberListRequest, MembersResponse, async (_, call) => {
      (await context.access.of(call)).requireUser();
      return members();
    }),
    unary(
      `${path}/MemberAdd`,
      ["/v3/cluster/member/add"],
      MemberAddRequest,
      MemberAddResponse,
      async ({ peerURLs, isLearner }, call) => {
        await admit(call);
        if (membership !== undefined) {
          const key = await asked(membership.add(checked(peerURLs), isLearner));
          const all = await context.members();
          const member = all.find((each) => each.key === key);
          if (member === undefined) throw etcdError("timeout");
          return { header: context.header(), member: messageOf(member), members: all.map(messageOf) };
        }
        if (isLearner) throw refusal("a new node already copies the data before it is added: add it without --learner");
        if (peerURLs.length === 0 || !peerURLs.every((url) => URL.canParse(url))) throw etcdError("memberBadUrls");
        const isThere = ({ peerUrls }: MemberView): boolean => peerUrls.some((url) => peerURLs.some(isSameAs(url)));
        if ((await context.members()).some(isThere)) throw etcdError("memberExists");
        const added = (await context.others()).find(isThere);
        if (added === undefined) {
          throw refusal(
            `no new node is running at ${peerURLs.join(", ")}: create its folder with synod certificate node, start it, and then add it`,
          );
        }
        await asked(administrationOf(context).add(added.node));
        return { ...(await members()), member: messageOf(added) };
      },
    ),
    unary(
      `${path}/MemberRemove`,
      ["/v3/cluster/member/remove"],
      MemberRemoveRequest,
      MembersResponse,
      async ({ ID: id }, call) => {
        await admit(call);
        const member = await memberOf(id);
        await asked(membership?.remove(member) ?? administrationOf(context).remove(member.node));
        return members();
      },
    ),
    unary(
      `${path}/MemberUpdate`,
      ["/v3/cluster/member/update"],
      MemberUpdateRequest,
      MembersResponse,
      async ({ ID: id, peerURLs }, call) => {
        await admit(call);
        const member = await memberOf(id);
        if (membership !== undefined) return asked(membership.update(member, checked(peerURLs))).then(members);
        if (!peerURLs.every((url) => URL.canParse(url))) throw etcdError("memberBadUrls");
        const { peerUrls } = member;
        if (peerURLs.length > 0 && peerURLs.every((url) => peerUrls.some(isSameAs(url)))) return members();
        throw refusal("each node reports its own address: change advertise in its node.yaml, and restart it");
      },
    ),
    unary(
      `${path}/MemberPromote`,
      ["/v3/cluster/member/promote"],
      MemberPromoteRequest,
      MembersResponse,
      async ({ ID: id }, call) => {
        await admit(call);
        const member = await memberOf(id);
        if (membership === undefined || member.isLearner !== true) throw etcdError("memberNotLearner");
        await asked(membership.promote(member));
        return members();
      },
    ),
  ];
}

/** @throws GrpcError when the members cannot change */
export function administrationOf({ cluster: { administration } }: Context): Administration {
  if (administration === undefined)
    throw refusal("all nodes of this cluster run in one process, so its members cannot change");
  return administration;
}

/** As in etcd, a URL has a port and no path. @throws GrpcError */
function checked(urls: readonly string[]): readonly string[] {
  const trimmed = urls.map((url) => url.trim());
  const isValid = (url: string): boolean => /^https?:\/\/[^/?#@]+:\d+$/.test(url) && URL.canParse(url);
  if (urls.length === 0 || !trimmed.every(isValid)) throw etcdError("memberBadUrls");
  return trimmed;
}

function refusal(why: string): GrpcError {
  return new GrpcError(codes.failedPrecondition, `synod: ${why}`);
}

function messageOf({ id, name, peerUrls, clientUrls, isLearner = false }: MemberView): Draft<typeof Member> {
  return { ID: id, name, peerURLs: peerUrls, clientURLs: clientUrls, isLearner };
}

/** Whether two URLs have the same host and port. Whether they use TLS depends only on the nodes. */
function isSameAs(one: string): (other: string) => boolean {
  return (other) => new URL(one).host === new URL(other).host;
}
