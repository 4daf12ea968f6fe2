// The guest of the driver's tests. It has no kernel, so it boots in a fraction of a second even
// in emulation. It prints what the conformance suite expects, and waits for the power button.
//
// It stays in real mode and still uses 32-bit addresses. That works because QEMU's emulation
// does not check segment limits.

typedef unsigned char u8;
typedef unsigned short u16;
typedef unsigned u32;

// The boot sector loads the rest of the program.
asm(".section .boot, \"ax\"\n"
    "  xor %eax, %eax; mov %ax, %ds; mov %ax, %es; mov %ax, %ss; mov $0x7c00, %esp\n"
    "  mov $packet, %si; mov $0x42, %ah; int $0x13\n"
    "  calll run\n"
    "packet: .word 16, 32, 0x7e00, 0; .quad 1\n"
    "  .org 510; .word 0xaa55\n"
    ".text");

// wide puts an address in a register, because the assembler cuts a constant one to 16 bits.
static u32 wide(u32 address) { asm("" : "+r"(address)); return address; }
#define AT(type, address) (*(volatile type *)wide(address))

// Fixed places in memory, which starts out as zeros.
enum { REQUEST = 0x100000, RESPONSE = 0x101000, QUEUES = 0x110000, DATA = 0x200000 };

static void out8(u16 port, u8 v) { asm volatile("outb %0, %1" ::"a"(v), "d"(port)); }
static void out16(u16 port, u16 v) { asm volatile("outw %0, %1" ::"a"(v), "d"(port)); }
static u8 in8(u16 port) { u8 v; asm volatile("inb %1, %0" : "=a"(v) : "d"(port)); return v; }
static u16 in16(u16 port) { u16 v; asm volatile("inw %1, %0" : "=a"(v) : "d"(port)); return v; }

static void put(char c) { out8(0x3f8, c); }
static void print(const char *s) { while (*s) put(*s++); }
static void print_number(u32 n) { if (n > 9) print_number(n / 10); put('0' + n % 10); }
static void print_until(u32 at, char end) { while (AT(char, at) != end) put(AT(char, at++)); }
static void clear(u32 at, u32 size) { while (size--) AT(u8, at++) = 0; }

// after returns the address that follows a text in the data, or 0.
static u32 after(const char *text, u32 size) {
  for (u32 at = DATA; at < DATA + size; at++)
    for (u32 i = 0; AT(char, at + i) == text[i];)
      if (!text[++i]) return at + i;
  return 0;
}

// A virtio 1.0 device with one queue. The offsets of its registers are QEMU's.
struct device { u32 registers, ring; u16 queue; };
enum { CONFIG = 0x2000, NOTIFY = 0x3000, AVAILABLE = 0x100, USED = 0x200, NEXT = 1, WRITABLE = 2 };

static void start(struct device *d, u16 queue) {
  u32 r = d->registers;
  AT(u8, r + 20) = 0; // reset
  AT(u8, r + 20) = 3;
  AT(u32, r + 8) = 1, AT(u32, r + 12) = 1; // VIRTIO_F_VERSION_1
  AT(u8, r + 20) = 11;
  AT(u16, r + 22) = d->queue = queue;
  AT(u16, r + 24) = 4; // entries
  AT(u32, r + 32) = d->ring, AT(u32, r + 40) = d->ring + AVAILABLE, AT(u32, r + 48) = d->ring + USED;
  AT(u16, r + 28) = 1;
  AT(u8, r + 20) = 15;
}

static void describe(struct device *d, u32 i, u32 address, u32 size, u16 flags) {
  u32 at = d->ring + 16 * i;
  AT(u32, at) = address, AT(u32, at + 8) = size, AT(u16, at + 12) = flags, AT(u16, at + 14) = i + 1;
}

// submit runs the request that starts at descriptor 0.
static void submit(struct device *d) {
  u16 n = ++AT(u16, d->ring + AVAILABLE + 2);
  AT(u16, d->registers + NOTIFY + 4 * d->queue) = d->queue;
  while (AT(u16, d->ring + USED + 2) != n) {}
}

static void read_seed(struct device *d) {
  u32 size = 512 * AT(u32, d->registers + CONFIG), at;
  start(d, 0);
  clear(REQUEST, 16); // read from sector 0
  describe(d, 0, REQUEST, 16, NEXT);
  describe(d, 1, DATA, size, NEXT | WRITABLE);
  describe(d, 2, RESPONSE, 1, WRITABLE);
  submit(d);
  if ((at = after("\"GREETING\":\"", size))) print("GREETING "), print_until(at, '"'), put('\n');
  if ((at = after("user-data", size))) { // the end of its record in the ISO 9660 directory
    u32 file = DATA + 2048 * AT(u32, at - 40), length = AT(u32, at - 32);
    print("user data ends with ");
    for (u32 i = length > 200 ? length - 200 : 0; i < length; i++) put(AT(char, file + i));
  }
}

enum { INQUIRE_SERIAL = 0x800112, READ = 0x28, WRITE = 0x2a, FLUSH = 0x35 };

// scsi runs a command on the first block. It retries, because a unit first reports its reset.
static int scsi(struct device *d, u8 unit, u32 command) {
  const u32 cdb = REQUEST + 19;
  clear(REQUEST, 51);
  AT(u8, REQUEST) = 1, AT(u8, REQUEST + 3) = unit, AT(u32, cdb) = command;
  if (command == INQUIRE_SERIAL) AT(u8, cdb + 4) = 255; else AT(u8, cdb + 8) = 1;
  describe(d, 0, REQUEST, 51, NEXT);
  if (command == WRITE)
    describe(d, 1, DATA, 512, NEXT), describe(d, 2, RESPONSE, 108, WRITABLE);
  else
    describe(d, 1, RESPONSE, 108, NEXT | WRITABLE), describe(d, 2, DATA, 2048, WRITABLE);
  for (int tries = 0; tries < 4; tries++) {
    submit(d);
    if (!AT(u16, RESPONSE + 10)) return 1;
  }
  return 0;
}

// visit_disks counts this boot in the first bytes of each disk.
static void visit_disks(struct device *d) {
  start(d, 2);
  if (scsi(d, 0, READ)) print("disc "), print_until(DATA, 0), put('\n');
  for (u8 unit = 1; unit < 32; unit++) {
    if (!scsi(d, unit, READ)) continue;
    u32 boots = AT(u32, DATA)++;
    if (!scsi(d, unit, WRITE) || !scsi(d, unit, FLUSH) || !scsi(d, unit, INQUIRE_SERIAL)) continue;
    print("disk "), print_until(DATA + 4, 0), print(" seen "), print_number(boots), print(" times before\n");
  }
}

static void print_nic(struct device *d) {
  print("nic ");
  for (int i = 0; i < 6; i++) {
    u8 b = AT(u8, d->registers + CONFIG + i);
    put("0123456789abcdef"[b >> 4]), put("0123456789abcdef"[b & 15]), put(i < 5 ? ':' : '\n');
  }
}

// visit_cards lets each of QEMU's educational devices on a bus compute a factorial, and names its other cards.
static void visit_cards(u32 bus) {
  enum { EDUCATIONAL = 0x11e81234, TEST_DEVICE = 0x00051b36, FACTORIAL = 8, STATUS = 0x20 };
  for (u32 pci = bus; pci < bus + (1 << 20); pci += 1 << 15) {
    if (AT(u32, pci) == TEST_DEVICE) print("second function\n");
    if (AT(u32, pci) != EDUCATIONAL) continue;
    u32 registers = AT(u32, pci + 0x10) & ~15;
    AT(u16, pci + 4) = 2; // enable its memory
    AT(u32, registers + FACTORIAL) = 7;
    while (AT(u32, registers + STATUS) & 1) {}
    print("device computed "), print_number(AT(u32, registers + FACTORIAL)), put('\n');
  }
}

enum { NET = 0x10411af4, BLOCK = 0x10421af4, SCSI = 0x10481af4 };
enum { PM_STATUS = 0x600, PM_ENABLE = 0x602, PM_CONTROL = 0x604, POWER_BUTTON = 0x100, POWER_OFF = 0x2000 };

void run(void) {
  out8(0x21, 0xfe); // no interrupts but the timer's
  out16(PM_ENABLE, POWER_BUTTON);
  for (u32 bus = 1, blocks = 0; bus < 16; bus++) { // libvirt gives each device its own bus
    u32 pci = 0xb0000000 + (bus << 20), id = AT(u32, pci);
    struct device d = {AT(u32, pci + 0x20) & ~15, QUEUES + 0x1000 * bus, 0};
    AT(u16, pci + 4) = 6; // enable its memory and DMA
    visit_cards(pci);
    if (id == NET) print_nic(&d);
    else if (id == SCSI) visit_disks(&d);
    else if (id == BLOCK && blocks++) read_seed(&d);
    else if (id == BLOCK) print("root disk has "), print_number(AT(u32, d.registers + CONFIG) >> 11), print(" MiB\n");
  }
  while (!(in16(PM_STATUS) & POWER_BUTTON)) {
    while (in8(0x3fd) & 1) put(in8(0x3f8)); // echo the serial port
    asm volatile("sti; hlt");
  }
  print("powering off\n");
  for (out16(PM_CONTROL, POWER_OFF);;) asm volatile("hlt");
}
