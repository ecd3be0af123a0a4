/** A test reporter that appends each skipped test to the file that `PRECINTO_SKIPS` names. */
import { appendFileSync } from "node:fs";

interface TestEvent {
  type: string;
  data: { name: string; skip?: string | boolean };
}

const oneLine = (text: string): string => text.replace(/\s+/g, " ");

// eslint-disable-next-line require-yield -- Node.js expects a generator, and this reporter prints nothing.
export default async function* skips(events: AsyncIterable<TestEvent>): AsyncGenerator<string> {
  const file = process.env["PRECINTO_SKIPS"];
  for await (const { type, data } of events) {
    if (file && type === "test:pass" && data.skip) {
      const reason = data.skip === true ? "no reason was specified" : data.skip;
      appendFileSync(file, `typescript:${oneLine(data.name)}\t${oneLine(reason)}\n`);
    }
  }
}
