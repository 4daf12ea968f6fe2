# This file is part of the image, so that no agent ever starts without it.
disable_update_check = true
