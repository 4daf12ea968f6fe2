"""Runs one service of OpenStack in one process. Usage: service.py NAME PORT

It reads services.conf and NAME.conf from the current directory.
"""

import os
import sys

NAME, PORT = sys.argv[1], int(sys.argv[2])
FILES = [os.path.abspath(name + ".conf") for name in ("services", NAME)]
sys.argv[1:] = ["--config-file=" + path for path in FILES]


def serve(application) -> None:
    import socketserver
    from wsgiref import simple_server

    class Server(socketserver.ThreadingMixIn, simple_server.WSGIServer):
        request_queue_size = 100

    simple_server.make_server("127.0.0.1", PORT, application, Server).serve_forever()


def keystone() -> None:
    from keystone.server import wsgi

    os.environ["OS_KEYSTONE_CONFIG_FILES"] = ";".join(FILES)
    serve(wsgi.initialize_public_application())


def placement() -> None:
    from placement import wsgi

    wsgi._get_config_files = lambda env=None: FILES
    serve(wsgi.init_application())


def glance() -> None:
    from glance.cmd import api

    api.main()


def neutron() -> None:
    from neutron.cmd.eventlet import server

    server.main()


def emulate() -> None:
    """Lets the fake driver run a real machine, with its volumes, for a server with the flavor "emulated"."""
    import subprocess

    from nova.api.metadata import base
    from nova.virt import configdrive, fake

    def sh(*arguments: str) -> None:
        subprocess.run(["sh", *arguments], check=True)

    class Driver(fake.FakeDriver):
        def spawn(self, context, instance, image, *args, network_info, **options) -> None:
            super().spawn(context, instance, image, *args, network_info=network_info, **options)
            if instance.flavor.name == "emulated" and configdrive.required_by(instance):
                with configdrive.ConfigDriveBuilder(base.InstanceMetadata(instance, network_info=network_info)) as drive:
                    drive.make_drive("config.iso")
                buses = [image.properties.hw_disk_bus, image.properties.get("hw_cdrom_bus", "ide")]
                sh("machine.sh", "boot", instance.image_ref, network_info[0]["address"], *buses)

        def power_off(self, instance, *args, **options) -> None:
            super().power_off(instance, *args, **options)
            if instance.flavor.name == "emulated":
                sh("emulator.sh", "shutdown")

        def destroy(self, context, instance, *args, **options) -> None:
            super().destroy(context, instance, *args, **options)
            if instance.flavor.name == "emulated":
                sh("emulator.sh", "stop")

        def attach_volume(self, context, connection, instance, *args, **options) -> None:
            super().attach_volume(context, connection, instance, *args, **options)
            if instance.flavor.name == "emulated":
                sh("machine.sh", "attach", connection["serial"])

        def detach_volume(self, context, connection, instance, *args, **options) -> None:
            super().detach_volume(context, connection, instance, *args, **options)
            if instance.flavor.name == "emulated":
                sh("machine.sh", "detach", connection["serial"])

    fake.EmulatingDriver = Driver  # nova.conf names it


def nova() -> None:
    import nova.cmd  # noqa: F401; it sets up eventlet
    from nova import config, context, objects, service
    from oslo_log import log

    config.parse_args(sys.argv)
    log.setup(config.CONF, "nova")
    objects.register_all()
    emulate()
    for part in ("conductor", "scheduler", "compute"):
        service.Service.create(binary="nova-" + part, topic=part).start()
    objects.host_mapping.discover_hosts(context.get_admin_context())
    api = service.WSGIService("osapi_compute")
    api.start()
    api.wait()


def cinder() -> None:
    import eventlet

    eventlet.monkey_patch()
    from cinder import coordination, objects, rpc, service
    from cinder.common import config
    from oslo_log import log

    objects.register_all()
    config.CONF(sys.argv[1:], project="cinder")
    log.setup(config.CONF, "cinder")
    from cinder.tests import fake_driver

    for method in ("copy_image_to_volume", "extend_volume"):  # the fake driver would leave these to LVM
        setattr(fake_driver.FakeLoggingVolumeDriver, method, lambda *args, **options: None)
    coordination.COORDINATOR.start()
    rpc.init(config.CONF)
    service.Service.create(binary="cinder-scheduler").start()
    service.Service.create(binary="cinder-volume", host="lab@fake", service_name="fake").start()
    service.WSGIService("osapi_volume").start()
    eventlet.Event().wait()


globals()[NAME]()
