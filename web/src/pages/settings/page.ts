import { Settings as Icon } from "lucide-preact";
import { canOnSystem } from "../../api/stream";
import type { Destination } from "../../parts/section";
import { t } from "../../text";
import { Settings } from "../later";

export const settingsPage: Destination = {
  ...t.settings,
  path: "/settings",
  icon: Icon,
  allowed: () => canOnSystem("view"),
  List: Settings,
};
