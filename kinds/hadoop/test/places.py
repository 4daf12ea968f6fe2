"""Tests slots.py, which needs no cluster."""

import itertools
import unittest

import slots


class Slots(unittest.TestCase):
    def test_namenodes_get_different_zones(self):
        for zones in set(itertools.permutations("aab")):
            servers = dict(zip("xyz", zones, strict=True))
            namenodes = {servers[address] for address, slot in slots.assign(servers, {}).items() if slot in slots.NAMENODES}
            self.assertEqual(namenodes, {"a", "b"}, zones)

    def test_servers_agree_in_any_order(self):
        servers = {"x": "a", "y": "a", "z": "b"}

        for disks in ({}, {"y": 1}, {"x": 3}, {"x": 2, "z": 3}):
            for order in itertools.permutations(servers):
                taken = dict(disks)
                for address in order:
                    taken[address] = slots.assign(servers, taken)[address]
                self.assertEqual(taken, slots.assign(servers, disks), (disks, order))

    def test_an_address_has_one_name(self):
        known = {1: "x", 2: "y"}

        self.assertEqual(slots.learn(known, "x", 2), {2: "x"})
        self.assertEqual(slots.learn(known, "x", None), {2: "y"})
        self.assertEqual(slots.hosts({2: "y"}), "127.0.2.1 server-1\ny server-2\n127.0.2.3 server-3\n")


unittest.main()
