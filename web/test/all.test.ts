// The scenarios share one server and one browser. None depends on what another one changes.
import { after, before, describe, it } from "node:test";
import { startLab, type Lab } from "./lab";
import { play } from "./scenario";
import clusters from "./scenarios/clusters";
import navigation from "./scenarios/navigation";
import resources from "./scenarios/resources";
import restore from "./scenarios/restore";
import sessions from "./scenarios/sessions";

// `npm test PATTERN` runs only the scenarios whose names match.
const only = new RegExp(process.argv[2] ?? "");

describe("web page", () => {
  let lab: Lab | undefined;
  before(async () => (lab = await startLab("-demo")));
  after(() => lab?.stop());

  for (const scenario of [...navigation, ...sessions, ...clusters, ...resources, ...restore]) {
    if (only.test(scenario.name)) it(scenario.name, () => play(scenario, lab!));
  }
});
