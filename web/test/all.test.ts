// The scenarios of a lane share one server and one browser, unless they need an installation of their own.
// None depends on what another one changes.
import { after, describe, it } from "node:test";
import "./input";
import { startLab, type Lab } from "./lab";
import { play, type Scenario } from "./scenario";
import accounts from "./scenarios/accounts";
import clusters from "./scenarios/clusters";
import explanations from "./scenarios/explanations";
import files from "./scenarios/files";
import health from "./scenarios/health";
import kinds from "./scenarios/kinds";
import lists from "./scenarios/lists";
import machines from "./scenarios/machines";
import manual from "./scenarios/manual";
import mistakes from "./scenarios/mistakes";
import navigation from "./scenarios/navigation";
import nodes from "./scenarios/nodes";
import operations from "./scenarios/operations";
import resources from "./scenarios/resources";
import restore from "./scenarios/restore";
import sessions from "./scenarios/sessions";
import setup from "./scenarios/setup";

// `npm test PATTERN` runs only the scenarios whose names match.
const only = new RegExp(process.argv[2] ?? "");

// The lanes run side by side, so that one computes while the other waits. Keep them about equally long.
const lanes: Record<string, Scenario[]> = {
  "getting around, and administration": [
    navigation,
    nodes,
    sessions,
    setup,
    operations,
    accounts,
    health,
    files,
    mistakes,
  ].flat(),
  "clusters and other resources": [
    clusters,
    kinds,
    restore,
    resources,
    lists,
    explanations,
    manual,
    machines,
  ].flat(),
};

describe("web page", { concurrency: true }, () => {
  for (const [name, scenarios] of Object.entries(lanes)) {
    describe(name, { concurrency: false }, () => runLane(scenarios));
  }
});

function runLane(scenarios: Scenario[]) {
  let shared: Promise<Lab> | undefined;
  after(async () => (await shared)?.stop());

  for (const scenario of scenarios.filter(({ name }) => only.test(name))) {
    it(scenario.name, async () => {
      const flags = scenario.empty ? ["-empty"] : scenario.flags;
      if (!flags) return play(scenario, await (shared ??= startLab("-demo")));
      const lab = await startLab(...flags);
      await play(scenario, lab).finally(lab.stop);
    });
  }
}
