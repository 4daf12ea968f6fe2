OUTPUT_FORMAT(binary)
SECTIONS {
  .text 0x7c00 : { *(.boot) *(.text*) *(.rodata*) }
  /DISCARD/ : { *(*) }
}
