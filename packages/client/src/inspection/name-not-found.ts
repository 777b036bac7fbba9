import { nearest } from "@synod/calls/internal";

/** More names than these are not listed. */
const maxListed = 8;

/** A name that a person has typed does not exist. The message has the nearest one, or some that do exist. */
export class NameNotFound extends RangeError {
  /** @param missing such as `there is no queue mail` */
  constructor(missing: string, typed: string, names: readonly string[]) {
    const meant = nearest(typed, names);
    const listed = [...names.slice(0, maxListed), ...(names.length > maxListed ? ["..."] : [])].join(", ");
    const advice = meant === undefined ? names.length > 0 && `expected one of ${listed}` : `did you mean ${meant}?`;
    super(advice === false ? missing : `${missing}; ${advice}`);
  }
}
