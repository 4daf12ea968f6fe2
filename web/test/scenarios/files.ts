import type { Scenario } from "../scenario";
import { button, checkAccessibility, createCluster, remove, see } from "../steps";

export default [
  {
    name: "an owner sees a cluster as a file",
    as: "owner",
    async run(page) {
      await createCluster(page, "filed");
      await button(page, "Show as file").click();
      await see(page.getByRole("dialog"), /kind: Cluster\s+name: filed/);
      await checkAccessibility(page, "dialog");
      await button(page, "Close").click();
      await remove(page, "filed");
    },
  },
] satisfies Scenario[];
