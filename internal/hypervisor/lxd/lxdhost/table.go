package lxdhost

import (
	"encoding/binary"
	"slices"

	"golang.org/x/sys/unix"
)

// removeTableIfEmpty removes a daemon's nftables table unless it has contents. Other daemons
// fill and remove the table at any time, so the kernel must check and delete in one step. The
// nft command cannot ask for that.
func removeTableIfEmpty(name string) error {
	socket, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_NETFILTER)
	if err != nil {
		return err
	}
	defer unix.Close(socket)
	const deleteTable = unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_DELTABLE
	for _, family := range []byte{unix.NFPROTO_INET, unix.NFPROTO_BRIDGE} {
		batch := slices.Concat(
			nftMessage(unix.NFNL_MSG_BATCH_BEGIN, 0, unix.AF_UNSPEC, nil),
			nftMessage(deleteTable, unix.NLM_F_NONREC|unix.NLM_F_ACK, family, textAttribute(unix.NFTA_TABLE_NAME, name)),
			nftMessage(unix.NFNL_MSG_BATCH_END, 0, unix.AF_UNSPEC, nil),
		)
		if _, err := unix.Write(socket, batch); err != nil {
			return err
		}
		// The kernel has answered when the write returns.
		var answer [unix.SizeofNlMsghdr + unix.SizeofNlMsgerr]byte
		if _, err := unix.Read(socket, answer[:]); err != nil {
			return err
		}
		errno := unix.Errno(-binary.NativeEndian.Uint32(answer[unix.SizeofNlMsghdr:]))
		if errno != 0 && errno != unix.ENOENT && errno != unix.EBUSY {
			return errno
		}
	}
	return nil
}

// nftMessage encodes a netlink request with netfilter's header.
func nftMessage(kind, flags uint16, family byte, attributes []byte) []byte {
	body := append([]byte{family, unix.NFNETLINK_V0, 0, unix.NFNL_SUBSYS_NFTABLES}, attributes...)
	header := make([]byte, unix.SizeofNlMsghdr)
	binary.NativeEndian.PutUint32(header, uint32(len(header)+len(body)))
	binary.NativeEndian.PutUint16(header[4:], kind)
	binary.NativeEndian.PutUint16(header[6:], unix.NLM_F_REQUEST|flags)
	return append(header, body...)
}

// textAttribute encodes a netlink attribute with a string that ends in a zero.
func textAttribute(kind uint16, text string) []byte {
	length := unix.SizeofNlAttr + len(text) + 1
	attribute := make([]byte, (length+unix.NLA_ALIGNTO-1)&^(unix.NLA_ALIGNTO-1))
	binary.NativeEndian.PutUint16(attribute, uint16(length))
	binary.NativeEndian.PutUint16(attribute[2:], kind)
	copy(attribute[unix.SizeofNlAttr:], text)
	return attribute
}
