/**
 * Clients that write values of several disk pages. So a power failure can tear records in the middle, and segments are
 * soon full.
 */
import { encodePut, readOk } from "@synod/store";
import { keyValueWorkload, type Workload } from "@synod/world/internal";

const valueBytes = 2000;

export const wideWorkload: Workload = {
  ...keyValueWorkload,
  next(randomness, unique) {
    const operation = keyValueWorkload.next(randomness, unique);
    if (operation.f !== "put") return operation;
    const value = `${unique};`.padEnd(valueBytes, ".");
    return {
      ...operation,
      value,
      encode: (writer) => encodePut(writer, operation.key, value),
      decode: (reader) => {
        readOk(reader);
        return "ok";
      },
    };
  },
};
