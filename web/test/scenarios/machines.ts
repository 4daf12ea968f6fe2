import type { Scenario } from "../scenario";
import { act, button, card, checkEveryLook, link, menu, see, seeGone, title } from "../steps";

export default [
  {
    name: "an operator approves one machine, creates a flavor for its GPU, and refuses another",
    as: "operator",
    flags: ["-machines"],
    async run(page) {
      await page.goto("/hosts/new");
      await page.getByText("Own machine").click();
      await button(page, "Create join command").click();
      await see(page, /sudo pleiad-machine join https:/);
      await see(card(page, "gpu-1"), "16 CPUs, 64 GiB memory, 900 GiB storage, 1 GPU");
      await checkEveryLook(page, "Add a machine");

      await act(card(page, "gpu-1"), "Approve", { Labels: "gpu=a100" });
      await title(page, "gpu-1").waitFor();
      await see(card(page, "Machine"), "NVIDIA 10de:20b5");
      await see(page, "gpu=a100");
      await act(page, "Change labels", { Labels: "" });
      await seeGone(page.getByText("gpu=a100"));
      await checkEveryLook(page, "Machine");

      await link(menu(page), "Flavors").click();
      await act(page, "Create flavor", { Name: "training", "PCI device": "10de:20b5" });
      await see(card(page, "Details"), "2 CPUs, 4 GiB, 1 × 10de:20b5");
      await see(card(page, "Cost"), "PCI devices");

      await link(menu(page), "Hosts").click();
      await act(card(page, "gpu-2"), "Refuse");
      await seeGone(card(page, "Machines that wait for approval"));
    },
  },
] satisfies Scenario[];
